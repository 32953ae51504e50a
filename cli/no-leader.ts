/**
 * Explains why a node has no quorum leader. A misconfigured controller would wait forever, because
 * nodes on another link look like nodes that are down.
 */

import type { Clock } from '../actors/ports/clock.ts'
import type { Logger } from '../actors/ports/logger.ts'
import type { Voter } from '../actors/quorum/types.ts'
import type { NodeConfig } from '../runtime/config/types.ts'
import { addressOf } from '../runtime/node/quorum-finder.ts'
import {
  checkMetadataLeft,
  hasMetadata,
  hasServed,
  lostLogAdvice,
  lostLogLine,
} from '../runtime/storage/format/lost-log.ts'
import { nodeDisk } from '../runtime/system/disk/node-disk.ts'
import { isSameAddress } from '../util/ip-addresses.ts'
import { sleep } from '../util/timers.ts'
import { UserError } from '../util/user-error.ts'

const FIRST_MS = 10_000
const AGAIN_MS = 60_000
const POLL_MS = 50
/** A leader contacts a voter that does not fetch well within this time. */
const CALLED_MS = 5_000

type Parts = {
  node: Pick<NodeConfig, 'links' | 'staticVoters' | 'bootstrapServers' | 'roles'>
  quorum: {
    highWatermark(): number
    endOffset(): number
    voters(): readonly Pick<Voter, 'id' | 'endpoints'>[]
  }
  clock: Clock
}

function checks({ links, staticVoters, bootstrapServers }: Parts['node']): string {
  if (!links.tcp) {
    return 'that they use the same NATS servers and cluster id, and that the routes between those servers work. If they are Apache Kafka or have inter.node.link=tcp, this node needs that line, too. If you have no NATS server, start nats-server, or give all nodes that line'
  }
  const [key, addresses] =
    staticVoters.length > 0
      ? ['voters', staticVoters.map(({ host, port }) => `${host}:${port}`)]
      : ['bootstrap.servers', bootstrapServers]
  const listed = `that controller.quorum.${key} (${addresses.join()}) names their controller listeners`
  return links.nats ? listed : `${listed}. If they have inter.node.link=nats, use nats,tcp here`
}

/**
 * Over TCP, a node reaches dynamic voters at the addresses in its metadata log, which only a leader can
 * change. If these fail, the link tries `controller.quorum.voters`.
 */
function storedAddresses({ node, quorum }: Omit<Parts, 'clock'>): string {
  if (!node.links.tcp || node.staticVoters.length > 0) return ''
  const servers = node.bootstrapServers.map(addressOf)
  const isListed = (at: Voter['endpoints'][number]) =>
    servers.some((server) => isSameAddress(server, at))
  const voters = quorum.voters()
  if (voters.every(({ endpoints }) => endpoints.some(isListed))) return ''
  const stored = voters.flatMap(({ id, endpoints }) =>
    endpoints.map(({ host, port }) => `${id}@${host}:${port}`),
  )
  const setting = `controller.quorum.voters=${voters.map(({ id }) => `${id}@HOST:PORT`).join()}`
  return `. The metadata log has other addresses for the voters (${stored.join()}). If the controllers have moved, restart them with ${setting}, which names their new addresses. Remove that line when all of them are ready`
}

const lacksVoters = ({ node, quorum }: Omit<Parts, 'clock'>): boolean =>
  node.staticVoters.length === 0 && quorum.voters().length === 0

const MISSING_VOTERS =
  'controller.quorum.voters is missing, but the voters of this cluster are static (kraft.version 0), so a controller without that line has no vote. Put the line back as it was. controller.quorum.bootstrap.servers can replace it only after kafka-features upgrade --feature kraft.version=1'

function adviceFor(parts: Omit<Parts, 'clock'>): string {
  const { node, quorum } = parts
  const usual = `check that a majority of the controllers runs (all of them, if one has a new disk), and ${checks(node)}${storedAddresses(parts)}`
  if (!lacksVoters(parts)) return usual
  // A log with records would list dynamic voters. A broker finds static voters without the setting.
  if (node.roles.controller && quorum.endOffset() > 0) return MISSING_VOTERS
  return `${usual}. If the voters are static (kraft.version 0), each controller needs controller.quorum.voters`
}

/** A leader id is not enough, because a node keeps it from its last run. */
const hasHeardLeader = (quorum: Parts['quorum']): boolean => quorum.highWatermark() >= 0

export async function untilLeaderResponds({ quorum, clock }: Parts): Promise<void> {
  while (!hasHeardLeader(quorum)) await sleep(clock, POLL_MS)
}

/** Warns at intervals until a leader has responded. */
export function warnWithoutLeader({ node, quorum, clock }: Parts, log: Logger): void {
  clock.setTimeout(look, FIRST_MS)
  function look(): void {
    if (hasHeardLeader(quorum)) {
      // The other voters are still a majority, but the next step of a rolling restart can end that.
      const hasCaughtUp = quorum.endOffset() > 0 && quorum.endOffset() >= quorum.highWatermark()
      if (node.roles.controller && hasCaughtUp && lacksVoters({ node, quorum }))
        log.warn({}, MISSING_VOTERS)
      return
    }
    log.warn(
      {},
      `still waiting for a leader of the metadata quorum; ${adviceFor({ node, quorum })}`,
    )
    clock.setTimeout(look, AGAIN_MS)
  }
}

function knowsOnlyItself(node: NodeConfig): boolean {
  const { links, bootstrapServers, listeners, staticVoters } = node
  const own = [...listeners.controller, ...listeners.advertisedController]
  const isOwn = (server: string) => own.some((each) => isSameAddress(each, addressOf(server)))
  return !links.nats && staticVoters.length === 0 && bootstrapServers.every(isOwn)
}

type Started = { quorum: { leaderAndEpoch(): { leaderId: number } }; clock: Clock }

/**
 * Call it before the start. The lost log listed the dynamic voters, so there may be others. If the node
 * cannot query any, it halts unless a leader contacts it soon.
 *
 * @returns a function to call at the start; undefined if the node has not lost its metadata log
 * @throws UserError if it is the only static voter
 */
export function watchLostLog(node: NodeConfig, log: Logger) {
  if (!node.roles.controller || hasMetadata(nodeDisk, node) || !hasServed(nodeDisk, node))
    return undefined
  if (node.staticVoters.map(({ id }) => id).join() === String(node.nodeId))
    checkMetadataLeft(nodeDisk, [node])
  const alone = `If no controller has it, ${lostLogAdvice(node)}, and format the node again`
  log.warn({}, `${lostLogLine(node)}; the node waits for a copy from another controller. ${alone}`)
  return ({ quorum, clock }: Started, fail: (why: Error) => void): void => {
    if (!knowsOnlyItself(node)) return
    clock.setTimeout(() => {
      if (quorum.leaderAndEpoch().leaderId >= 0) return
      const others =
        'If there are other controllers, add them to controller.quorum.bootstrap.servers'
      fail(new UserError(`${lostLogLine(node)}. ${others}. ${alone}`))
    }, CALLED_MS)
  }
}
