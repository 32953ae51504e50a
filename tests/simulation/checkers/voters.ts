/** The rules about the voter sets of the metadata quorum: R12, and R19 to R22. */
import type { LeaderState } from '../../../actors/quorum/leader-state.ts'
import type { ReplicaKey } from '../../../actors/quorum/types.ts'
import type { VoterSet } from '../../../actors/quorum/voter-sets.ts'
import { isSame } from '../../../machines/quorum/votes.ts'
import type { NodeParts } from '../../../runtime/observe/sources/node-parts.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import type { Entry } from './log-entries.ts'
import { must } from './violation.ts'

/** A voter set in the log of some node, and the entry that holds it. */
type Written = { offset: number; entry: Entry; keys: string[] }
type Seen = { set: VoterSet; endOffset: number; led: LeaderState | undefined }

export const keyOfVoter = ({ id, directoryId }: ReplicaKey): string => `${id}/${directoryId}`

/** A static voter has no directory id, and stands for the disk that it was formatted with. */
const disksOf = (voters: readonly ReplicaKey[], founders: readonly ReplicaKey[]) =>
  voters.map((voter) => founders.find((founder) => isSame(founder, voter)) ?? voter)

/** @returns a function to call after each step that may have changed a node */
export function checkVoters(
  { founders }: SimCluster,
  entriesOf: (node: SimNode) => readonly Entry[],
  isCommitted: (entry: Entry) => boolean,
): (node: SimNode) => void {
  const keysOf = (voters: readonly ReplicaKey[]) => disksOf(voters, founders).map(keyOfVoter).sort()
  const first = keysOf(founders)
  const everVoted = new Set(first)
  /** The newest first. */
  const written: Written[] = []
  const seen = new WeakMap<NodeParts, Seen>()

  function note(node: SimNode, { offset, voters }: VoterSet): void {
    const entry = entriesOf(node).findLast(({ base }) => base <= offset)
    if (entry === undefined || entry.last < offset) return
    if (written.some((each) => each.offset === offset && each.entry.epoch === entry.epoch)) return
    written.push({ offset, entry, keys: keysOf(voters) })
    written.sort((a, b) => b.offset - a.offset)
    for (const voter of voters) everVoted.add(keyOfVoter(voter))
  }

  function checkInForce(node: SimNode, { set, endOffset }: Seen): void {
    const entries = entriesOf(node)
    const start = entries[0]?.base ?? endOffset
    const isHeld = ({ offset, entry }: Written) =>
      offset < start
        ? isCommitted(entry)
        : entries.some(({ base, epoch }) => base === entry.base && epoch === entry.epoch)
    const inForce = keysOf(set.voters)
    // A broker whose metadata log was deleted knows no voters until it has fetched them.
    if (inForce.length === 0 && !node.isController && !written.some(isHeld)) return
    const newest = written.find(isHeld)?.keys ?? first
    must(
      inForce.join() === newest.join(),
      'R21',
      'the newest voter set in the log of a node is in force there',
      () => ({ node: node.id, inForce, newest }),
    )
  }

  function checkChange(node: SimNode, led: LeaderState, before: VoterSet, after: VoterSet): void {
    const [from, to] = [keysOf(before.voters), keysOf(after.voters)]
    const changes = [...from, ...to].filter((key) => from.includes(key) !== to.includes(key))
    if (changes.length === 0) return
    const highWatermark = led.highWatermark()
    const details = () => ({ node: node.id, from, to, offset: before.offset, highWatermark })
    must(
      highWatermark > led.epochStartOffset,
      'R20',
      'a leader commits a record of its epoch before it changes the voters',
      details,
    )
    must(
      changes.length === 1 && before.offset < highWatermark,
      'R19',
      'a committed voter set changes by one voter',
      details,
    )
  }

  return (node) => {
    const { parts, running } = node
    if (parts === undefined || running === undefined) return
    const { quorum } = parts
    const set = quorum.rpc.replica.voterSets.inForce()
    const now: Seen = { set, endOffset: quorum.endOffset(), led: quorum.rpc.leadership() }
    const before = seen.get(parts)
    seen.set(parts, now)
    const { led } = now
    if (before?.set !== set) note(node, set)
    if (before?.set !== set || now.endOffset < before.endOffset) checkInForce(node, now)
    if (led === undefined) return
    if (before?.led !== led) {
      const isStatic = quorum.rpc.replica.voterSets.kraftVersion() === 0
      must(
        isStatic || everVoted.has(keyOfVoter(node)),
        'R12',
        'only the disk of a voter leads',
        () => ({
          node: keyOfVoter(node),
        }),
      )
    } else if (before.set !== set) checkChange(node, led, before.set, set)
    must(
      set.offset >= led.highWatermark() || set.voters.some(({ id }) => id === node.id),
      'R22',
      'a leader resigns when its removal is committed',
      () => ({ node: node.id, offset: set.offset }),
    )
  }
}
