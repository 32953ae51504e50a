/** Observes a whole cluster from one node, which queries the others over the link (`inbox.ts`). */

import type { QuorumContext } from '../../machines/quorum/types.ts'
import { LinkError } from '../../transport/links/link.ts'
import { createTap } from '../../util/tap.ts'
import { UserError } from '../../util/user-error.ts'
import type { ClusterObserver } from './cluster.ts'
import { newestEvents } from './model/events.ts'
import {
  type InputOf,
  type NodeQuery,
  OBSERVE_INBOX,
  type QueryName,
  type QueryReply,
  type ResultOf,
} from './model/questions.ts'
import type { ClusterNodeStatus, NodeCondition } from './model/status.ts'
import { observerOf } from './own-node.ts'
import type { NodeParts } from './sources/node-parts.ts'

const TIMEOUT_MS = 3_000
/** A cluster's status waits this long for a node. A later response goes into the next one. */
const PATIENCE_MS = 250
/** After this time, the last outcome for a node says nothing any more. */
const OUTDATED_MS = TIMEOUT_MS + 2_000

/** @throws LinkError if the node does not respond, UserError if it rejects */
async function queryOverLink<Name extends QueryName>(
  { link }: NodeParts,
  node: number,
  asking: NodeQuery & { name: Name },
): Promise<ResultOf<Name>> {
  const { inboxes } = link
  if (inboxes === undefined) throw new LinkError('noResponders', 'this link carries no questions')
  const chunks = await inboxes.request(node, OBSERVE_INBOX, [Buffer.from(JSON.stringify(asking))], {
    timeoutMs: TIMEOUT_MS,
    // Large responses must not delay votes, and the small status must not wait behind fetches.
    lane: asking.name === 'status' ? 'control' : 'bulk',
    mayLackInbox: true,
  })
  const reply: QueryReply<Name> = JSON.parse(Buffer.concat(chunks).toString())
  if ('error' in reply) throw new UserError(`node ${node}: ${reply.error}`)
  return reply.answer
}

function membersOf({ node, loader, quorum }: NodeParts) {
  const [brokers, controllers] = [loader.image().brokers(), loader.image().controllers()]
  const voters = quorum.voters().map(({ id }) => id)
  return [...new Set([node.nodeId, ...voters, ...brokers.keys(), ...controllers.keys()])]
    .sort((a, b) => a - b)
    .map((id) => ({
      id,
      isBroker: brokers.has(id),
      isController: voters.includes(id) || controllers.has(id),
      isExpected: voters.includes(id) || brokers.has(id),
    }))
}

type Member = ReturnType<typeof membersOf>[number]
type Outcome = Pick<ClusterNodeStatus, 'condition' | 'status' | 'isOverTcp'>

const UNREACHABLE: Outcome = { condition: 'unreachable', status: null }

export const isOverTcp = ({ link }: NodeParts, id: number): boolean =>
  link.contactWith?.(id).way === 'tcp'

/** The condition of a node that cannot be queried, inferred from the metadata and the quorum. */
function inferredCondition({ loader, quorum, clock }: NodeParts, id: number): NodeCondition {
  const broker = loader.image().brokers().get(id)
  if (broker?.fenced === false || quorum.leaderAndEpoch().leaderId === id) return 'running'
  const progress = quorum.rpc.leadership()?.progress
  if (progress === undefined) return broker === undefined ? 'unknown' : 'unreachable'
  const since = clock.monotonic() - quorum.rpc.replica.config.fetchTimeoutMs
  const hasFetched = progress
    .states()
    .some(({ replica }) => replica.id === id && (progress.lastFetchMs(replica) ?? since) > since)
  return hasFetched ? 'running' : 'unreachable'
}

async function queryStatus(parts: NodeParts, { id }: Member): Promise<Outcome> {
  if (isOverTcp(parts, id)) {
    return { condition: inferredCondition(parts, id), status: null, isOverTcp: true }
  }
  try {
    const status = await queryOverLink(parts, id, { name: 'status', input: {}, watch: true })
    return { condition: 'running', status }
  } catch {
    return UNREACHABLE
  }
}

const essenceOf = ({ condition, status }: Outcome): string =>
  `${condition} ${status?.quorum.state} ${status?.quorum.epoch}`

/** Keeps at most one status query open for each other node, and stores the last outcome. */
function createPeers(parts: NodeParts, onLateChange: () => void) {
  const { clock } = parts
  const outcomes = new Map<number, { outcome: Outcome; atMs: number }>()
  const asking = new Set<number>()

  function lastOf(id: number): Outcome | undefined {
    const last = outcomes.get(id)
    return last && clock.monotonic() - last.atMs < OUTDATED_MS ? last.outcome : undefined
  }

  /** A node that is dead or slow delays only the first status. */
  function refresh(member: Member): Promise<void> | undefined {
    const { id } = member
    if (asking.has(id)) return undefined
    asking.add(id)
    const before = lastOf(id)
    let isLate = before === UNREACHABLE
    return new Promise((resolve) => {
      const timer = clock.setTimeout(
        () => {
          isLate = true
          resolve()
        },
        isLate ? 0 : PATIENCE_MS,
      )
      void queryStatus(parts, member).then((outcome) => {
        clock.clearTimeout(timer)
        asking.delete(id)
        outcomes.set(id, { outcome, atMs: clock.monotonic() })
        if (isLate && essenceOf(outcome) !== essenceOf(before ?? UNREACHABLE)) onLateChange()
        resolve()
      })
    })
  }

  /** Drops the status of a replaced leader, which would show a second leader until its query times out. */
  function presentOf(id: number, epoch: number): Outcome {
    const last = lastOf(id) ?? UNREACHABLE
    const quorum = last.status?.quorum
    const isReplaced = quorum?.state === 'leader' && quorum.epoch < epoch
    return isReplaced && asking.has(id) ? UNREACHABLE : last
  }

  return { lastOf, presentOf, refresh }
}

/** Each node follows the quorum, so it sees a new leader or a fenced broker at once. */
function reportChanges({ transitions, loader }: NodeParts, report: () => void): void {
  let known = ''
  loader.listen((_, { changedBrokers }) => changedBrokers.size > 0 && report())
  transitions.listen(report, (chart, { context }) => {
    if (chart !== 'quorum') return false
    const { epoch, leaderId } = context as QuorumContext
    const before = known
    known = `${epoch} ${leaderId}`
    return known !== before
  })
}

/** @throws UserError if the node does not respond */
export async function queryOther<Name extends QueryName>(
  parts: NodeParts,
  node: number,
  asking: NodeQuery & { name: Name },
): Promise<ResultOf<Name>> {
  if (isOverTcp(parts, node)) {
    throw new UserError(
      `node ${node} is reached over TCP, which carries no questions; open its own console`,
    )
  }
  return queryOverLink(parts, node, asking).catch((why: unknown) => {
    if (!(why instanceof LinkError)) throw why
    throw new UserError(`node ${node} does not respond; check that it runs`)
  })
}

/** Call it in the `observe` hook of `startNode`. */
export function observeOverLink(parts: NodeParts): ClusterObserver {
  const { clusterId, clock, node: own } = parts
  const observer = observerOf(parts)
  const changes = createTap<void>()
  const peers = createPeers(parts, changes.report)
  reportChanges(parts, changes.report)

  const ask = <Name extends QueryName>(node: number, name: Name, input: InputOf<Name>) =>
    node === own.nodeId ? observer.query(name, input) : queryOther(parts, node, { name, input })

  async function askAll<Name extends QueryName>(name: Name, input: InputOf<Name>) {
    const asked = membersOf(parts)
      .filter(({ id }) => peers.lastOf(id)?.status !== null)
      .map(async ({ id }) => ({ node: id, answer: await ask(id, name, input) }))
    const settled = await Promise.allSettled(asked)
    return settled.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []))
  }

  async function watch() {
    observer.watch()
    const members = membersOf(parts)
    await Promise.all(members.filter(({ id }) => id !== own.nodeId).map(peers.refresh))
    const here = { condition: 'running', status: await observer.query('status', {}) } as const
    const nodes = members.flatMap(({ id, isExpected, ...known }): ClusterNodeStatus[] => {
      const outcome: Outcome =
        id === own.nodeId ? here : peers.presentOf(id, here.status.quorum.epoch)
      const { condition, status } = outcome
      // A controller stays registered after it has left the quorum for good.
      if (!isExpected && condition !== 'running') return []
      const isBroker = status ? status.broker !== null : known.isBroker
      const isController = status ? status.controller !== null : known.isController
      return [{ id, isBroker, isController, ...outcome }]
    })
    return { clusterId, timeMs: clock.now(), nodes, cuts: [] }
  }

  return {
    query: ask,
    queryAll: askAll,
    watch,
    async events(query) {
      const all = await askAll('events', query)
      return newestEvents(
        all.flatMap(({ answer }) => answer),
        query.limit,
      )
    },
    onChange: changes.listen,
    local: () => (parts.isOver() ? [] : [observer]),
  }
}
