/** The console of an embedded cluster. It is loaded only if the cluster has the option `console`. */
import { type Client, openClient } from '../../client/client.ts'
import { CONSOLE_CLIENT_ID } from '../../console/common/call.ts'
import { openConsole } from '../../console/console.ts'
import { type LocalObserver, observeLocalNodes } from '../../observe/cluster.ts'
import type { Condition } from '../../observe/model/status.ts'
import { backgroundClock } from '../../system/clock.ts'
import type { Kit } from '../kit/kit.ts'
import { followDeeds } from './in-force.ts'
import type { Member } from './member.ts'
import type { Cluster } from './type.ts'

export type EmbeddedConsole = {
  url: string
  /** Call it when the cluster has started. */
  attach(cluster: Cluster): void
  close(): void
}

type Parts = { clusterId: string; members: readonly Member[]; kit: Kit }

/** Call it before the nodes start, so that it sees their first election. */
export async function openEmbeddedConsole(
  at: true | number | string,
  { clusterId, members, kit }: Parts,
): Promise<EmbeddedConsole> {
  const observer: LocalObserver = observeLocalNodes({
    clusterId,
    clock: kit.clock.steady,
    cuts: () => inForce.cuts(members.map(({ node }) => node.id)),
    nodes: () =>
      members
        .map(({ node: { id }, isBroker, isController }) => ({
          id,
          isBroker,
          isController,
          condition: conditionOf(id),
        }))
        .sort((a, b) => a.id - b.id),
  })
  /** A node that starts or hands its partitions over runs, too. Its broker's state tells the rest. */
  function conditionOf(id: number): Condition {
    if (!observer.local().some(({ observed }) => observed.node.nodeId === id)) return 'stopped'
    return kit.nodeKit(id).gate.isFrozen() ? 'frozen' : 'running'
  }
  const inForce = followDeeds(observer.mark, (id) => conditionOf(id) !== 'stopped')
  kit.deeds.listen(inForce.note)
  kit.starts.listen(observer.add)
  let cluster: Cluster | undefined
  let opened: Client | undefined
  const client = () => {
    opened ??= openClient({
      bootstrapServers: cluster?.brokers ?? [],
      clientId: CONSOLE_CLIENT_ID,
      clock: { ...backgroundClock, now: kit.clock.steady.now },
      apiTimeoutMs: 10_000,
    })
    return opened
  }
  const server = await openConsole({ port: at === true ? 0 : Number(at), observer, client })
  return {
    url: server.url,
    attach(started) {
      cluster = started
    },
    close() {
      server.close()
      opened?.close()
    },
  }
}
