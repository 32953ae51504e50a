/**
 * Compares the state of partition leaders and followers with the disks: P5, P7, P8, P10, P14 to
 * P17, S9, S10. It only reads the replicas, and checks those that changed since the last step.
 */

import { staysOutOfIsr } from '../../../actors/replica/state/isr.ts'
import { partitionViewOf, type Replica } from '../../../actors/replica/state/replica.ts'
import { partitionDirName } from '../../../runtime/storage/files/checkpoints.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import type { Entry } from './log-entries.ts'
import { type Logs, type LogView, type PartitionOf, viewUsed } from './logs.ts'
import type { KnownPartition, MetadataChecker } from './metadata.ts'
import { METADATA } from './quorum.ts'
import { must } from './violation.ts'

type Watched = {
  replica: Replica
  highWatermark: number
  leaderEpoch: number
  role: string
  partitionEpoch: number
  /** The ISR that the leader proposed. */
  proposed: readonly number[]
}

export type ReplicaChecker = {
  step(): void
  sometimes(): void
  /** The replicas that hold uncommitted records, or do not know yet that theirs are committed. */
  restless(): { role: string; stable: number; highWatermark: number; end: number | undefined }[]
  appended(view: LogView, entry: Entry): void
  /** Whole segments were deleted by retention, or replaced by cleaned ones. */
  dropped(view: LogView, gone: Entry[]): void
  /** Batches were truncated from a log in this step. */
  truncated(view: LogView): void
  changed(now: KnownPartition, before: KnownPartition | undefined): void
  /** The highest high watermark that a leader ever had. */
  committedEnd(partition: PartitionOf): number
  /** The leader epoch after the last step. */
  leaderEpoch(node: SimNode, replica: Replica): number | undefined
}

export type ReplicaPorts = {
  cluster: SimCluster
  logs: Logs
  metadata: () => MetadataChecker
  minIsrOf(topic: string): number
  isCompacted(view: LogView): boolean
  lagMsMax: number
  /** Undefined if no known producer got this id. */
  acksOf(producerId: number): number | undefined
}

export function checkReplicas(ports: ReplicaPorts): ReplicaChecker {
  const { cluster, logs, metadata, minIsrOf, isCompacted, lagMsMax, acksOf } = ports
  const watched = new Map<SimNode, Watched[]>()
  /** The offset of the image with which the replicas were last listed. */
  const images = new Map<SimNode, number>()
  /** In this step, the node got one or more new images. */
  let hasNews = false
  /** Topic id and partition → the highest high watermark that a leader ever had. */
  const highest = new Map<string, number>()
  const cut = new Set<LogView>()
  const starts = new WeakMap<LogView, number[]>()
  let turn = 0

  /**
   * The highest end of all copies, since nobody may know yet which copy a node used when it ended.
   */
  const endOf = (nodeId: number, partition: PartitionOf): number =>
    Math.max(0, ...logs.viewsOf(nodeId, partition).map(({ end }) => end))

  const rowsOf = ({ parts }: SimNode): Iterable<Replica> =>
    parts?.broker === undefined ? [] : parts.broker.host.replicas.loaded()

  function watch(node: SimNode): void {
    const known = watched.get(node)
    const replicas = [...rowsOf(node)]
    const isSame =
      known?.length === replicas.length &&
      replicas.every((replica, index) => known[index]!.replica === replica)
    const now = isSame ? known : rowsWatched(replicas, known)
    if (!isSame) noteLast(known)
    watched.set(node, now)
    for (const { replica } of now)
      if (replica.role === 'leader') top(replica, replica.highWatermark)
  }

  /**
   * In one step, a leader may raise its high watermark, and then end or learn that its topic was
   * deleted.
   */
  function noteLast(gone: readonly Watched[] = []): void {
    for (const { replica, role } of gone) if (role === 'leader') top(replica, replica.highWatermark)
  }

  function rowsWatched(replicas: readonly Replica[], known: readonly Watched[] = []): Watched[] {
    const before = new Map(known.map((each) => [each.replica, each]))
    return replicas.map(
      (replica) =>
        before.get(replica) ?? {
          replica,
          highWatermark: -1,
          leaderEpoch: -1,
          role: 'new',
          partitionEpoch: 0,
          proposed: [],
        },
    )
  }

  /** Records and returns the highest high watermark that a leader ever had. */
  function top({ topicId, partition }: Replica, highWatermark = 0): number {
    const key = `${topicId}/${partition}`
    const known = Math.max(highest.get(key) ?? 0, highWatermark)
    highest.set(key, known)
    return known
  }

  function moved(node: SimNode, replica: Watched): void {
    const { replica: row } = replica
    const { highWatermark, role, context } = row
    const { leaderEpoch } = context
    const details = () => ({
      node: node.id,
      partition: partitionDirName(row),
      role,
      before: replica.highWatermark,
      highWatermark,
      logEndOffset: row.log?.endOffset(),
      context,
      followers: row.followers.map(({ id, logEndOffset }) => ({ id, logEndOffset })),
    })
    if (replica.role !== role || replica.leaderEpoch !== leaderEpoch) checkOwnLog(node, row)
    const isSameTerm =
      replica.role === 'leader' && role === 'leader' && replica.leaderEpoch === leaderEpoch
    if (row.log !== undefined) {
      must(
        highWatermark <= row.log.endOffset() && highWatermark >= row.log.startOffset(),
        'P15',
        'log start <= high watermark <= log end',
        details,
      )
    }
    if (role === 'leader' && context.proposedIsr !== replica.proposed) asksFor(node, row, details)
    replica.proposed = context.proposedIsr
    if (isSameTerm) {
      must(highWatermark >= replica.highWatermark, 'P5', 'the high watermark never falls', details)
      if (highWatermark > replica.highWatermark) raised(node, replica, details)
    }
    // A replica that stopped leading in this step may have raised it before.
    if (role === 'leader' || replica.role === 'leader') top(row, highWatermark)
    else if (
      role === 'follower' &&
      replica.role === 'follower' &&
      highWatermark > replica.highWatermark
    ) {
      // There may be a new leader since the replicas were last listed.
      if (highWatermark > top(row)) for (const each of cluster.nodes) watch(each)
      must(
        highWatermark <= top(row),
        'P7',
        'the high watermark of a follower is never above that of its leader',
        details,
      )
    }
    replica.highWatermark = highWatermark
    replica.leaderEpoch = leaderEpoch
    replica.role = role
    replica.partitionEpoch = context.partitionEpoch
  }

  function checkOwnLog(node: SimNode, replica: Replica): void {
    const view = viewUsed(logs, node, replica)
    must(
      view === undefined || view.topicId === replica.topicId,
      'P17',
      'a replica uses no log of another topic id',
      () => ({ node: node.id, log: view?.name, found: view?.topicId, topicId: replica.topicId }),
    )
  }

  function raised(node: SimNode, replica: Watched, details: () => object): void {
    const { replica: row } = replica
    const { highWatermark, context } = row
    const least = Math.min(minIsrOf(row.topic), row.replicas.length)
    const known = metadata().partition(row.topicId, row.partition)
    // One step may contain several changes, so the high watermark may have risen before the ISR
    // became too small.
    const seen = known?.isrSizes.slice(replica.partitionEpoch, context.partitionEpoch + 1) ?? []
    must(
      Math.max(context.isr.length, ...seen) >= least,
      'P8',
      'the high watermark stands still while the ISR is too small',
      details,
    )
    if (known?.leaderEpoch === context.leaderEpoch) {
      for (const id of new Set([...known.isr, ...context.proposedIsr])) {
        if (id === node.id || cluster.node(id).isSuspect || !isReplica(id, row)) continue
        must(
          endOf(id, row) >= highWatermark,
          'P8',
          'the high watermark waits for each member of the ISR',
          () => ({ id, end: endOf(id, row), isr: known.isr, ...details() }),
        )
      }
    }
    const now = node.machine.monotonic()
    const image = node.parts!.loader.image()
    const brokers = image.brokers()
    const state = image.topicById(row.topicId)?.partition(row.partition)
    for (const follower of row.followers) {
      const { id, logEndOffset, brokerEpoch, lastCaughtUpMs } = follower
      const broker = brokers.get(id)
      const isEligible =
        broker !== undefined &&
        !hasNews &&
        !broker.fenced &&
        !broker.inControlledShutdown &&
        logEndOffset >= 0 &&
        brokerEpoch === broker.epoch &&
        follower.keepsUp &&
        !staysOutOfIsr(follower, now) &&
        now - lastCaughtUpMs < lagMsMax - 1_000 &&
        broker.logDirs.includes(state?.directories[state.replicas.indexOf(id)] ?? '')
      must(
        !isEligible || logEndOffset >= highWatermark,
        'P8',
        'the high watermark waits for a replica that is about to join the ISR',
        () => ({ id, broker, follower, now, ...details() }),
      )
    }
  }

  /**
   * A broker that is no longer a replica, or whose topic was deleted, may have removed its log
   * before others know.
   */
  const isReplica = (id: number, { topicId, partition }: PartitionOf): boolean =>
    cluster.newestImage()?.topicById(topicId)?.partition(partition)?.replicas.includes(id) ?? false

  /**
   * The leader proposes a larger ISR. A new member must hold everything that is committed by now.
   */
  function asksFor(node: SimNode, replica: Replica, details: () => object): void {
    const { isr, proposedIsr, leaderEpoch } = replica.context
    const isDeposed =
      (metadata().partition(replica.topicId, replica.partition)?.leaderEpoch ?? 0) > leaderEpoch
    const brokers = node.parts!.loader.image().brokers()
    for (const id of proposedIsr) {
      if (isr.includes(id) || cluster.node(id).isSuspect || !isReplica(id, replica)) continue
      // The proposal is for an incarnation that is gone, which only the controller can know
      // (KIP-903).
      if (brokers.get(id)?.epoch !== metadata().broker(id)?.epoch) continue
      // The follower of a deposed leader may have truncated for the next one since it fetched.
      const fetched = replica.followers.find((each) => each.id === id)?.logEndOffset ?? 0
      const end = Math.max(endOf(id, replica), isDeposed ? fetched : 0)
      must(
        end >= replica.highWatermark && end >= replica.epochStart,
        'P10',
        'a replica that is proposed for the ISR has reached the high watermark and the start of the epoch',
        () => ({ id, end, epochStart: replica.epochStart, ...details() }),
      )
    }
  }

  /**
   * The indexes at which another epoch begins. Only entries that are new since the last call are
   * searched.
   */
  function epochStarts(view: LogView): number[] {
    const { entries, intact } = view
    const known = (starts.get(view) ?? []).filter((at) => at < intact)
    for (let at = intact; at < entries.length; at++) {
      if (entries[at]!.epoch !== entries[at - 1]?.epoch) known.push(at)
    }
    view.intact = entries.length
    starts.set(view, known)
    return known
  }

  /** P14: the epoch table matches the batches. */
  function checkEpochs(node: SimNode, replica: Replica): void {
    const view = viewUsed(logs, node, replica)
    const { log } = replica
    if (view === undefined || log === undefined) return
    let before = -1
    const start = log.startOffset()
    const { entries } = view
    const first = entries.findIndex(({ last }) => last >= start)
    const wanted = first < 0 ? [] : [first, ...epochStarts(view).filter((at) => at > first)]
    for (const at of wanted) {
      const { epoch, base } = entries[at]!
      if (base < start) {
        before = epoch
        continue
      }
      const details = () => ({ node: node.id, log: view.name, epoch, base, at: log.epochAt(base) })
      // Messages of formats 0 and 1 have no epoch.
      must(
        (log.epochAt(base) ?? -1) === epoch,
        'P14',
        'the epoch table matches the batches',
        details,
      )
      if (before >= 0 && base > 0) {
        const end = log.endOffsetFor(before)
        must(
          end?.epoch === before && end.endOffset <= base,
          'P14',
          'an epoch ends where the next one begins',
          () => ({ ...details(), before, end }),
        )
      }
      before = epoch
    }
    const latest = log.latestEpoch() ?? -1
    must(
      latest >= before && latest <= replica.context.leaderEpoch,
      'P14',
      'no epoch in the table is above the current one',
      () => ({ node: node.id, log: view.name, latest, before, context: replica.context }),
    )
  }

  /**
   * P14: the epoch table is truncated with the log. A replica that leads by now may have begun its
   * epoch at the end.
   */
  function checkCut(view: LogView): void {
    const { nodeId, name } = view
    const node = cluster.node(nodeId)
    const replica = [...rowsOf(node)].find((each) => viewUsed(logs, node, each) === view)
    if (replica?.log === undefined || replica.role === 'leader' || replica.removed) return
    const latest = replica.log.latestEpoch()
    const end = replica.log.endOffset()
    must(
      latest === replica.log.epochAt(end - 1),
      'P14',
      'the epoch table is truncated with the log',
      () => ({ node: nodeId, log: name, end, latest }),
    )
  }

  return {
    step() {
      if (cut.size > 0) {
        for (const view of cut) checkCut(view)
        cut.clear()
      }
      for (const node of cluster.nodes) {
        if (node.parts?.broker === undefined) {
          noteLast(watched.get(node))
          watched.delete(node)
          continue
        }
        if (!node.machine.isTouched()) continue
        const { offset } = node.parts.loader.image()
        hasNews = images.get(node) !== offset || !watched.has(node)
        // A broker that starts creates its replicas over several turns, without a new image.
        if (hasNews || node.parts.broker.state() !== 'running') watch(node)
        images.set(node, offset)
        for (const replica of watched.get(node)!) {
          const { replica: row } = replica
          const isSame =
            row.highWatermark === replica.highWatermark &&
            row.role === replica.role &&
            row.context.partitionEpoch === replica.partitionEpoch &&
            row.context.proposedIsr === replica.proposed &&
            row.context.leaderEpoch === replica.leaderEpoch
          if (!isSame && !row.removed && row.depth === 0) moved(node, replica)
        }
      }
    },
    sometimes() {
      const { nodes } = cluster
      for (const node of nodes) watch(node)
      const node = nodes[turn++ % nodes.length]!
      if (node.parts?.broker?.state() !== 'running') return
      for (const replica of rowsOf(node)) {
        if (!replica.removed) checkEpochs(node, replica)
      }
    },
    restless() {
      return cluster.nodes.flatMap((node) =>
        [...rowsOf(node)].flatMap((replica) => {
          const { log, highWatermark, role } = replica
          const end = log?.endOffset()
          const stable = partitionViewOf(replica).lastStableOffset()
          if (end !== undefined && stable === highWatermark && highWatermark === end) return []
          return [
            { node: node.id, log: partitionDirName(replica), role, stable, highWatermark, end },
          ]
        }),
      )
    },
    appended(view, entry) {
      const node = cluster.node(view.nodeId)
      // A request may have loaded the replica since the last image.
      if (entry.base === 0 && watched.has(node)) watch(node)
      if (view.name === METADATA || entry.producerId < 0) return
      // After a power cut, the log is read again from its start.
      if (node.parts === undefined) return
      const watching = watched.get(node)
      const { topicId, name } = view
      const replica = watching?.find(
        ({ replica: each }) => each.topicId === topicId && partitionDirName(each) === name,
      )?.replica
      if (replica?.role !== 'leader' || replica.context.leaderEpoch !== entry.epoch) return
      if (acksOf(entry.producerId) !== -1) return
      const { context, replicas } = replica
      must(
        context.isr.length >= Math.min(minIsrOf(replica.topic), replicas.length),
        'P16',
        'if the ISR is too small, acks=all is refused before the append',
        () => ({ node: view.nodeId, log: view.name, entry, context }),
      )
    },
    truncated: (view) => void cut.add(view),
    dropped(view, gone) {
      for (const each of cluster.nodes) watch(each)
      const partition = view.name.slice(view.name.lastIndexOf('-') + 1)
      const committed = highest.get(`${view.topicId}/${partition}`)
      must(
        gone.every(({ last }) => last < (committed ?? 0)),
        isCompacted(view) ? 'S9' : 'S10',
        'retention and compaction stay below the high watermark',
        () => ({ node: view.nodeId, log: view.name, committed, gone: gone.at(-1) }),
      )
    },
    changed(now, before) {
      if (before === undefined) return
      const committed = highest.get(`${now.topicId}/${now.partition}`) ?? 0
      for (const id of now.isr) {
        if (before.isr.includes(id) || cluster.node(id).isSuspect || !isReplica(id, now)) continue
        must(
          endOf(id, now) >= committed,
          'P10',
          'a replica that joins the ISR has reached the high watermark',
          () => ({ id, end: endOf(id, now), highWatermark: committed, now, before }),
        )
      }
    },
    committedEnd: ({ topicId, partition }) => highest.get(`${topicId}/${partition}`) ?? 0,
    leaderEpoch: (node, replica) =>
      watched.get(node)?.find((each) => each.replica === replica)?.leaderEpoch,
  }
}
