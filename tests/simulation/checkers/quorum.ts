/**
 * The rules of the metadata quorum: R1 to R10, R18, S4, S5 and S14. It also checks the images
 * that result from the committed records: M1, M4 and M5.
 */

import type { Controller } from '../../../actors/controller/controller.ts'
import type { CommittedBatch } from '../../../actors/metadata/committed.ts'
import type { MutableImage } from '../../../actors/metadata/create-image.ts'
import type { LeaderState } from '../../../actors/quorum/leader-state.ts'
import type { RaftReplica } from '../../../actors/quorum/replica.ts'
import type { Voter } from '../../../actors/quorum/types.ts'
import { unknownDirectory } from '../../../machines/quorum/votes.ts'
import type { NodeParts } from '../../../runtime/observe/sources/node-parts.ts'
import { QUORUM_STATE } from '../../../runtime/storage/quorum/quorum-state.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import { imageDigest } from './image-digest.ts'
import type { Entry } from './log-entries.ts'
import type { Logs, LogView } from './logs.ts'
import { must } from './violation.ts'
import { checkVoters, keyOfVoter } from './voters.ts'

export const METADATA = '__cluster_metadata-0'

export type Vote = {
  leaderId: number
  leaderEpoch: number
  votedId: number
  votedDirectoryId: string
}

const campaigns = new Set(['prospective', 'candidate', 'leader'])
const isSame = (a: Entry, b: Entry) => a.crc === b.crc && a.epoch === b.epoch
const holds = ({ log }: RaftReplica, { last, epoch }: Entry) =>
  log.durableEndOffset() > last && log.position(last + 1, epoch).kind === 'valid'

export type QuorumChecker = {
  /** After each step, with the nodes that it may have changed. */
  step(touched: readonly SimNode[]): void
  /** Called now and then, for checks that cost more. */
  sometimes(): void
  /** Called once for each batch, in log order. */
  committed(batch: CommittedBatch): void
  truncated(view: LogView, gone: Entry[]): void
  /**
   * A disk was damaged. Its node may have reported the lost entries before, so the leader may still
   * count them.
   */
  lost(nodeId: number): void
  /** The disk of an observer was set back to an earlier content. */
  restored(node: SimNode): void
  committedEnd(): number
  elections(): number
}

export function checkQuorum(
  cluster: SimCluster,
  logs: Logs,
  /** A quorum state became durable. Its violations are thrown after the step. */
  stored: (node: SimNode, state: Vote) => void = () => {},
): QuorumChecker {
  /** Epoch → leader. */
  const leaders = new Map<number, { node: number; directoryId: string; life: number }>()
  const votes = new Map<string, Vote>()
  const epochs = new Map<string, number>()
  const named = new Map<string, number>()
  /** Node → the end offset that it last took for durable. */
  const durableEnds = new Map<number, number>()
  /** Voter → base offset → the entry that was durable on its disk before the disk was damaged. */
  const heldOnce = new Map<string, Map<number, Entry>>()
  /** Base offset → the committed entry. */
  const committed = new Map<number, Entry>()
  const highWatermarks = new WeakMap<NodeParts, number>()
  const images = new Map<number, string>()
  const hashed = new WeakMap<NodeParts, number>()
  const registrations = new Map<string, string>()
  /**
   * Checked after the step, since the node would handle an error that is thrown inside a disk call.
   */
  const written: { node: SimNode; text: string }[] = []
  const durable = new WeakMap<NodeParts, number>()
  const roles = new WeakMap<NodeParts, { state: string; epoch: number }>()
  const checkVoterSets = checkVoters(
    cluster,
    ({ id }) => logs.view(id, METADATA)?.entries ?? [],
    ({ base, epoch }) => committed.get(base)?.epoch === epoch,
  )
  /** The leaders at the last check, with their voters. */
  const leading = new Map<SimNode, { led: LeaderState; voters: readonly Voter[] }>()
  /** Controllers that were active at the last check. */
  const active = new WeakSet<Controller>()
  let committedEnd = 0
  let looks = 0
  /** The last committed offset. `lastNews` is the last one with more than a NoOpRecord. */
  let lastCommitted = -1
  let lastNews = -1

  for (const node of cluster.nodes) {
    const { disk } = node
    const { watcher } = disk
    if (watcher === undefined) continue
    const path = `${node.directory}/${METADATA}`
    watcher.namesSynced = (directory) => {
      // A node that may refuse to start may lack this very file, until it has read it.
      if (directory !== path || (node.refused !== undefined && node.parts === undefined)) return
      const content = disk.file(`${path}/${QUORUM_STATE}`)?.durable
      if (content === undefined) return
      // After a crash, it also syncs the directory before it reads a file that a fault has emptied.
      if (content.length === 0 && node.refused !== undefined && node.running === undefined) return
      const text = content.toString('utf8')
      written.push({ node, text })
      if (text.endsWith('}')) stored(node, JSON.parse(text) as Vote)
    }
  }

  function checkVote(node: SimNode, state: Vote): void {
    const voter = `${node.id}/${node.directoryId}`
    const { leaderEpoch, leaderId, votedId, votedDirectoryId } = state
    const before = epochs.get(voter) ?? 0
    must(leaderEpoch >= before, 'R3', 'the durable epoch never falls', () => ({
      who: voter,
      before,
      state,
    }))
    epochs.set(voter, leaderEpoch)
    const key = `${voter}@${leaderEpoch}`
    const vote = votes.get(key)
    if (vote !== undefined) {
      const isSame = vote.votedId === votedId && vote.votedDirectoryId === votedDirectoryId
      must(isSame, 'R2', 'a voter votes for at most one candidate in an epoch', () => ({
        who: voter,
        vote,
        state,
      }))
    } else if (votedId >= 0) votes.set(key, state)
    if (leaderId >= 0) {
      const known = named.get(key) ?? leaderId
      must(known === leaderId, 'R4', 'a replica names one leader for an epoch', () => ({
        who: voter,
        known,
        state,
      }))
      named.set(key, leaderId)
    }
  }

  /** The entries that a node takes for durable are durable: S4, S14. */
  function checkDurable(node: SimNode): void {
    const { parts } = node
    if (parts === undefined) return
    const claimed = parts.quorum.rpc.replica.log.durableEndOffset()
    const known = durable.get(parts) ?? 0
    if (claimed === known) return
    durable.set(parts, claimed)
    durableEnds.set(node.id, claimed)
    const { entries } = logs.view(node.id, METADATA) ?? { entries: [] }
    for (let at = entries.length - 1; at >= 0; at--) {
      const entry = entries[at]!
      if (entry.last < known) break
      if (entry.last >= claimed) continue
      must(
        logs.isDurable(node.id, entry),
        'S4',
        'an entry that counts as durable is durable',
        () => ({
          node: node.id,
          claimed,
          known,
          entry,
        }),
      )
    }
  }

  /** The role between two steps: R18. */
  function checkRole(node: SimNode): void {
    const { parts, running } = node
    if (parts === undefined || running === undefined) return
    const { state, context } = parts.quorum.role()
    must(
      node.isController || !campaigns.has(state),
      'R18',
      'an observer neither campaigns nor leads',
      () => ({ node: node.id, state }),
    )
    const { epoch } = context
    const before = roles.get(parts)
    if (before?.state === state && before.epoch === epoch) return
    roles.set(parts, { state, epoch })
    const isLeaderAgain =
      state === 'leader' && before?.state === 'resigned' && before.epoch === epoch
    must(
      !isLeaderAgain,
      'R18',
      'a leader that resigned does not lead the same epoch again',
      () => ({
        node: node.id,
        epoch,
      }),
    )
  }

  /** A controller that was active has its image back at the last committed offset (M4). */
  function checkReverted({ id, parts }: SimNode): void {
    const controller = parts?.controller
    if (controller === undefined) return
    if (controller.isActive()) {
      active.add(controller)
      return
    }
    const { offset } = controller.image()
    const known = images.get(offset)
    if (!active.has(controller) || known === undefined) return
    active.delete(controller)
    must(
      imageDigest(controller.image() as MutableImage) === known,
      'M4',
      'a controller that is no longer active has only committed state',
      () => ({ node: id, offset }),
    )
  }

  function checkLeader(node: SimNode): void {
    const led = node.parts?.quorum.rpc.leadership()
    const before = leading.get(node)
    if (before !== undefined && before.led !== led) {
      leading.delete(node)
      // The leader may have committed more in the step in which its leadership ended.
      checkCommitted(node, before.led, before.voters)
    }
    if (led === undefined) return
    const known = leaders.get(led.epoch)
    if (known === undefined) begins(node, led.epoch)
    else {
      const { id, directoryId, lives } = node
      const isSame = known.node === id && known.directoryId === directoryId && known.life === lives
      must(isSame, 'R1', 'an epoch has one leader', () => ({
        epoch: led.epoch,
        known,
        now: { node: id, directoryId, life: lives },
      }))
    }
    const voters = node.parts!.quorum.voters()
    if (before?.led !== led || before.voters !== voters) leading.set(node, { led, voters })
    // A leader adds a voter right after a fetch, which may have committed records by the former set.
    const hasGrown = before?.led === led && before.voters.length < voters.length
    checkCommitted(node, led, hasGrown ? before.voters : voters)
  }

  function checkCommitted(node: SimNode, led: LeaderState, voters: readonly Voter[]): void {
    const highWatermark = led.highWatermark()
    if (highWatermark > committedEnd) commit(node, led, highWatermark, voters)
  }

  function begins(node: SimNode, epoch: number): void {
    leaders.set(epoch, { node: node.id, directoryId: node.directoryId, life: node.lives })
    const entries = logs.view(node.id, METADATA)?.entries ?? []
    const start = entries[0]?.base ?? 0
    const own = new Map(entries.map((entry) => [entry.base, entry]))
    for (const [base, entry] of committed) {
      if (base < start || entry.epoch >= epoch) continue
      const held = own.get(base)
      const isThere = held !== undefined && isSame(held, entry)
      must(isThere, 'R7', 'a new leader holds all committed entries', () => ({
        leader: node.id,
        epoch,
        base,
      }))
    }
  }

  function commit(
    node: SimNode,
    led: LeaderState,
    highWatermark: number,
    voters: readonly Voter[],
  ): void {
    must(
      highWatermark > led.epochStartOffset,
      'R9',
      'a leader first commits an entry of its own epoch',
      () => ({
        node: node.id,
        highWatermark,
        epoch: led.epoch,
        epochStartOffset: led.epochStartOffset,
      }),
    )
    const entries = logs.view(node.id, METADATA)?.entries ?? []
    let from = entries.length
    while (from > 0 && entries[from - 1]!.base >= committedEnd) from--
    for (const entry of entries.slice(from)) {
      if (entry.last >= highWatermark) continue
      const holders = voters.filter(({ id, directoryId }) => {
        // Each disk of a static voter counts, also that of a second process with its id (R25).
        const isStatic = directoryId === unknownDirectory
        for (const [key, entries] of heldOnce) {
          const isOwn = isStatic
            ? key.startsWith(`${id}/`)
            : key === keyOfVoter({ id, directoryId })
          const once = isOwn ? entries.get(entry.base) : undefined
          if (once !== undefined && isSame(once, entry)) return true
        }
        const { duplicateReplicas } = cluster.node(id)
        if (isStatic && duplicateReplicas.some((replica) => holds(replica, entry))) return true
        if (!isStatic && cluster.node(id).directoryId !== directoryId) return false
        const held = logs.entryAt(id, METADATA, entry.base)
        if (held === undefined) return (logs.view(id, METADATA)?.entries[0]?.base ?? 0) > entry.base
        return isSame(held, entry) && logs.isDurable(id, held)
      })
      must(
        holders.length * 2 > voters.length,
        'R9',
        'a committed entry is durable on a majority',
        () => ({ node: node.id, base: entry.base, holders: holders.map(({ id }) => id) }),
      )
      committed.set(entry.base, entry)
    }
    committedEnd = highWatermark
  }

  function checkHighWatermark(node: SimNode): void {
    const { id, parts } = node
    if (parts === undefined) return
    const now = parts.quorum.highWatermark()
    const { offset } = parts.loader.image()
    const isCommitted = offset < Math.max(now, committedEnd)
    must(isCommitted, 'R8', 'a node applies only committed records', () => ({ id, offset }))
    const before = highWatermarks.get(parts) ?? -1
    if (now === before) return
    must(now >= before, 'R9', 'the high watermark never falls', () => ({ id, before, now }))
    must(
      now <= Math.max(committedEnd, 0),
      'R8',
      'no node has a higher high watermark than the leader',
      () => ({
        id,
        now,
        committedEnd,
      }),
    )
    highWatermarks.set(parts, now)
  }

  /** Whether a controller was active and can now be compared with a committed image. */
  const mayBeReverted = (): boolean =>
    cluster.nodes.some(({ parts }) => {
      const controller = parts?.controller
      return controller !== undefined && active.has(controller) && !controller.isActive()
    })

  /**
   * Skips most checks of an image that is large, or that got only NoOpRecords since the last one.
   */
  function checkImage(node: SimNode, isEachWanted: boolean): void {
    if (node.parts === undefined) return
    const { loader } = node.parts
    const { offset } = loader.image()
    const before = hashed.get(node.parts) ?? -1
    if (offset < 0 || before === offset) return
    const isLarge = (loader.image() as MutableImage).partitionCount() > 1_000
    const isQuiet = !isEachWanted && before >= lastNews && offset <= lastCommitted
    if ((isLarge || isQuiet) && looks % 10 > 0) return
    hashed.set(node.parts, offset)
    const hash = imageDigest(loader.image() as MutableImage)
    const known = images.get(offset) ?? hash
    must(known === hash, 'M1', 'nodes that applied the same offset have the same image', () => ({
      node: node.id,
      offset,
    }))
    images.set(offset, hash)
    for (const { id, epoch, incarnationId } of loader.image().brokers().values()) {
      must(epoch <= offset, 'M5', 'a broker epoch is an offset of the log', () => ({
        id,
        epoch,
        offset,
      }))
      const key = `${id}@${epoch}`
      const registered = registrations.get(key) ?? incarnationId
      must(registered === incarnationId, 'M5', 'a broker epoch belongs to one incarnation', () => ({
        key,
      }))
      registrations.set(key, registered)
    }
  }

  return {
    step(touched) {
      for (const { node, text } of written.length > 0 ? written.splice(0) : written) {
        must(text.endsWith('}'), 'S5', 'a small file is complete when its name is durable', () => ({
          node: node.id,
          text,
        }))
        checkVote(node, JSON.parse(text) as Vote)
      }
      for (const node of touched) checkLeader(node)
      for (const node of touched) {
        checkHighWatermark(node)
        checkDurable(node)
        checkRole(node)
        checkVoterSets(node)
      }
    },
    sometimes() {
      looks++
      const isEachWanted = mayBeReverted()
      for (const node of cluster.nodes) {
        checkImage(node, isEachWanted)
        checkReverted(node)
      }
    },
    committed({ lastOffset, records }) {
      lastCommitted = lastOffset
      if (records.some(({ type }) => type !== 'NoOpRecord')) lastNews = lastOffset
    },
    truncated(view, gone) {
      const { parts } = cluster.node(view.nodeId)
      must(
        parts?.quorum.rpc.leadership() === undefined,
        'R6',
        'a leader never truncates its log',
        () => ({ node: view.nodeId, gone }),
      )
      for (const entry of gone) {
        const held = committed.get(entry.base)
        const isLost = held?.epoch === entry.epoch && held.crc === entry.crc
        must(!isLost, 'R10', 'no committed entry is truncated', () => ({
          node: view.nodeId,
          entry,
        }))
      }
    },
    lost(nodeId) {
      const end = durableEnds.get(nodeId) ?? 0
      const entries = logs.view(nodeId, METADATA)?.entries ?? []
      const held = entries.filter(({ base, last }) => base >= committedEnd && last < end)
      heldOnce.set(
        keyOfVoter(cluster.node(nodeId)),
        new Map(held.map((entry) => [entry.base, entry])),
      )
    },
    restored(node) {
      if (!node.isController) epochs.delete(`${node.id}/${node.directoryId}`)
    },
    committedEnd: () => committedEnd,
    elections: () => leaders.size,
  }
}
