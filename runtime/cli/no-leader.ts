/**
 * A node that is set up wrongly waits for the metadata quorum, and a controller does so for ever.
 * Its link cannot tell why, since nodes on another link look like nodes that are down.
 */
import type { Clock } from '../../actors/ports/clock.ts'
import type { Logger } from '../../actors/ports/logger.ts'
import { sleep } from '../../transport/timers.ts'
import type { NodeConfig } from '../config/types.ts'

const FIRST_MS = 10_000
const AGAIN_MS = 60_000
const POLL_MS = 50

type Parts = {
  node: Pick<NodeConfig, 'links' | 'staticVoters' | 'bootstrapServers'>
  quorum: { highWatermark(): number }
  clock: Clock
}

function checks({ links, staticVoters, bootstrapServers }: Parts['node']): string {
  if (!links.tcp) {
    return 'that they use the same NATS servers and cluster id. If they are Apache Kafka or have inter.node.link=tcp, this node needs that line, too'
  }
  const [key, addresses] =
    staticVoters.length > 0
      ? ['voters', staticVoters.map(({ host, port }) => `${host}:${port}`)]
      : ['bootstrap.servers', bootstrapServers]
  const listed = `that controller.quorum.${key} (${addresses.join()}) names their controller listeners`
  return links.nats ? listed : `${listed}. If they have inter.node.link=nats, use nats,tcp here`
}

/** The id of a leader proves nothing, since a node remembers it from its last run. */
const hasHeardLeader = (quorum: Parts['quorum']): boolean => quorum.highWatermark() >= 0

export async function untilLeaderAnswers({ quorum, clock }: Parts): Promise<void> {
  while (!hasHeardLeader(quorum)) await sleep(clock, POLL_MS)
}

/** Warns at intervals until a leader has answered. */
export function warnWithoutLeader({ node, quorum, clock }: Parts, log: Logger): void {
  clock.setTimeout(look, FIRST_MS)
  function look(): void {
    if (hasHeardLeader(quorum)) return
    log.warn(
      {},
      `still waiting for a leader of the metadata quorum; check that a majority of the controllers runs, and ${checks(node)}`,
    )
    clock.setTimeout(look, AGAIN_MS)
  }
}
