/**
 * The arithmetic of an election: who counts, who has won, and how long to wait. `rules.ts` decides whether to grant a
 * vote.
 *
 * A node id and a directory id together identify a replica, so a node with a wiped disk is a different voter
 * (KIP-853). Static voters (kraft.version 0) have no directory id, so only the node id counts for them.
 */

export type ReplicaKey = { id: number; directoryId: string }

/** The latest response of each voter, by `keyOf`. */
export type VoteResponses = Readonly<Record<string, boolean>>

/** Kafka's zero uuid: the directory is unknown. */
export const unknownDirectory = 'AAAAAAAAAAAAAAAAAAAAAA'

export const keyOf = ({ id, directoryId }: ReplicaKey): string => `${id}:${directoryId}`

/** Compares node id and directory id, so a node with a wiped disk is a different voter (R12). */
export const isSame = (a: ReplicaKey, b: ReplicaKey): boolean =>
  a.id === b.id &&
  (a.directoryId === b.directoryId ||
    a.directoryId === unknownDirectory ||
    b.directoryId === unknownDirectory)

export const includes = (voters: readonly ReplicaKey[], replica: ReplicaKey): boolean =>
  voters.some((voter) => isSame(voter, replica))

export const majorityOf = (voters: readonly ReplicaKey[]): number =>
  Math.floor(voters.length / 2) + 1

/** Counts the votes. It ignores the responses of replicas that are not in `voters`. */
export function tally(voters: readonly ReplicaKey[], responses: VoteResponses) {
  const said = (what: boolean) => voters.filter((voter) => responses[keyOf(voter)] === what).length
  const majority = majorityOf(voters)
  return {
    won: voters.length > 0 && said(true) >= majority,
    lost: voters.length - said(false) < majority,
  }
}

/** One step of a seeded generator (mulberry32): the next seed, and a number in [0, 1). */
export function draw(seed: number): { seed: number; value: number } {
  const next = (seed + 0x6d2b79f5) | 0
  let t = Math.imul(next ^ (next >>> 15), 1 | next)
  t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t
  return { seed: next, value: ((t ^ (t >>> 14)) >>> 0) / 0x1_0000_0000 }
}

/**
 * The backoff after a lost election. Its upper limit doubles with each loss, up to `maxMs`. The
 * result is a random time between half that limit and the limit.
 */
export function electionBackoff(retries: number, maxMs: number, chance: number): number {
  const ceiling = Math.min(maxMs, 50 * 2 ** Math.min(retries, 16))
  return Math.round(ceiling / 2 + (ceiling / 2) * chance)
}

/**
 * How long a follower waits after its leader resigned. The first preferred successor does not wait. From
 * the second on, the wait doubles with each position. A voter that is not listed waits longest.
 *
 * @param place - its index in the list, -1 if it is not there
 */
export function handoverDelay(place: number, voters: number, maxMs: number): number {
  if (place === 0) return 0
  const rank = place < 0 ? voters : place
  return Math.min(maxMs, Math.round(maxMs / 2 ** Math.max(0, Math.min(16, voters - 1) - rank)))
}

/**
 * This node's rank by id among the voters, not counting the dead leader. Rank 0 campaigns at once.
 */
export const survivorRank = (of: {
  self: ReplicaKey
  leaderId: number
  voters: readonly ReplicaKey[]
}) => of.voters.filter(({ id }) => id !== of.leaderId && id < of.self.id).length

/**
 * After the leader has died, each voter campaigns this much later than the voter with the next lower id. So the voter
 * with the lower id has time to repeat its pre-vote several times.
 */
export const survivorDelay = (retryMs: number): number => 8 * retryMs
