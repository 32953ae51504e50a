/** The console of an embedded cluster. It is loaded only if the cluster has the option `console`. */
import { type Client, openClient } from '../../client/client.ts'
import { CONSOLE_CLIENT_ID } from '../../console/common/call.ts'
import { openConsole } from '../../console/console.ts'
import { observeLocalNodes } from '../../observe/cluster.ts'
import { backgroundClock } from '../../system/clock.ts'
import type { Kit } from '../kit/kit.ts'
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
  const observer = observeLocalNodes({
    clusterId,
    clock: kit.clock.steady,
    cuts: () => [],
    nodes: () =>
      members.map(({ node, isController, isBroker }) => {
        const isFrozen = kit.nodeKit(node.id).gate.isFrozen()
        const condition = !node.isRunning() ? 'stopped' : isFrozen ? 'frozen' : 'running'
        return { id: node.id, isBroker, isController, condition }
      }),
  })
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
