/** Finds the leader of the metadata quorum by querying other nodes (KIP-595, 853). */
import { mayCampaign } from '../../machines/quorum/rules.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { findLeaderAt } from './elections.ts'
import type { RaftFetchPartition } from './fetch-wire.ts'
import { currentVoters, type RaftReplica } from './replica.ts'
import { disownLeader } from './same-log.ts'

const BACKOFF_MS = 50
const BACKOFF_MAX_MS = 500
/** After about 3 s, also try the bootstrap servers: all known voters may have been replaced. */
const REQUESTS_TO_KNOWN_VOTERS = 10

/** Reports the leader and epoch in a fetch response to the chart, if they are new. */
export function learnLeader(
  replica: RaftReplica,
  fromId: number,
  response: RaftFetchPartition,
): void {
  const { leaderId, leaderEpoch: epoch } = response.currentLeader
  const { state, context } = replica.role()
  const isKnown = state === 'follower' && epoch === context.epoch && leaderId === context.leaderId
  // The leader of this replica's epoch now leads an earlier one, so it has another disk (R3).
  const isBehind = response.errorCode === errorCodes.UNKNOWN_LEADER_EPOCH
  if (isBehind && leaderId === fromId && leaderId === context.leaderId) disownLeader(replica)
  if (epoch >= 0 && !isKnown) replica.send({ type: 'learned', leaderId, epoch, fromId })
}

/** @returns a loop that queries one node after the other, until the chart has a leader */
export function createLeaderSearch(replica: RaftReplica) {
  let requests = 0
  /**
   * The last high watermark that this search has seen, and the value of `requests` at that time.
   */
  let lastCommit = { highWatermark: -1, requests }

  function nodesToQuery(): number[] {
    const highWatermark = replica.highWatermark()
    if (highWatermark !== lastCommit.highWatermark) lastCommit = { highWatermark, requests }
    const known = currentVoters(replica).map(({ id }) => id)
    const isLost = known.length === 0 || requests - lastCommit.requests >= REQUESTS_TO_KNOWN_VOTERS
    return isLost ? [...new Set([...known, ...replica.bootstrapIds()])] : known
  }

  async function queryNext(): Promise<void> {
    const others = nodesToQuery().filter((id) => id !== replica.self.id)
    const to = others[requests++ % Math.max(1, others.length)]
    if (to === undefined) return
    const partition = await findLeaderAt(replica, to)
    if (partition === undefined || !replica.running()) return
    learnLeader(replica, to, partition)
    const { state, context } = replica.role()
    const isLeader = partition.currentLeader.leaderId === to && partition.errorCode === 0
    // The leader had stopped responding, and now responds again. Resume fetching from it.
    if (isLeader && state === 'follower' && context.leaderId === to) {
      replica.send({ type: 'fetched', epoch: context.epoch })
    }
  }

  return async (isCurrent: () => boolean): Promise<void> => {
    let waitMs = BACKOFF_MS
    while (isCurrent()) {
      await queryNext()
      if (!isCurrent()) return
      await replica.sleep(waitMs)
      waitMs = Math.min(Math.round(waitMs * 1.5), BACKOFF_MAX_MS)
    }
  }
}

/**
 * Returns a function that queries the next voter for the current leader. An observer calls it after
 * a failed fetch, because a new leader announces itself only to voters.
 */
export function createSuccessorSearch(replica: RaftReplica) {
  let requests = 0
  let isQuerying = false

  return (leaderId: number): void => {
    if (isQuerying || mayCampaign(replica.role().context)) return
    const others = currentVoters(replica).filter(
      ({ id }) => id !== leaderId && id !== replica.self.id,
    )
    const to = others[requests++ % Math.max(1, others.length)]?.id
    if (to === undefined) return
    isQuerying = true
    replica.spawn(async () => {
      const partition = await findLeaderAt(replica, to)
      if (partition !== undefined) learnLeader(replica, to, partition)
      await replica.sleep(BACKOFF_MS)
      isQuerying = false
    })
  }
}
