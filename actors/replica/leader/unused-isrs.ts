/**
 * Expands the ISRs of partitions that this broker leads but has not loaded. After a restart there can be a
 * million of them, so it handles thousands at a time, without their charts.
 *
 * Such a partition has no records, so a follower without records has caught up. The leader checks that with
 * ListUnusedReplicas, and needs no fetch (P10). If a partition is loaded while a proposal is open, its chart
 * continues the proposal, so that the high watermark waits for the new members (P8).
 */
import { LinkError } from '../../../transport/links/link.ts'
import { ListUnusedReplicas } from '../../../transport/messages/unused-replicas.ts'
import { sleep, type Timer } from '../../../util/timers.ts'
import { directoryOn, isOnlineDirectory } from '../../metadata/directory-ids.ts'
import { unloadsReplicas } from '../../metadata/features.ts'
import type { MetadataImage, PartitionState, SharedFields } from '../../metadata/image.ts'
import { partitionInImage } from '../state/assignments.ts'
import { byTopic, createPartitionMap, type TopicIdPartition } from '../state/partition-map.ts'
import type { ReplicaPorts } from '../state/ports.ts'
import type { Replica } from '../state/replica.ts'
import type { AlterPartitions, IsrProposal } from './alter-partition.ts'

type Ports = ReplicaPorts & {
  isUnusedIn(of: TopicIdPartition, leaderEpoch: number): boolean
  alterPartitions: Pick<AlterPartitions, 'ask'>
}

type Joining = Replica['joining']
/** A partition whose ISR lacks followers that could join it. */
type Candidate = TopicIdPartition & { state: PartitionState; missing: number[]; joining: Joining }

/** The most partitions in one request. The controller decides them in one turn of the event loop. */
export const CANDIDATES_MAX = 2_000
/** The most partitions that are checked in one turn of the event loop. */
const SCANNED_MAX = 20_000
const TIMEOUT_MS = 5_000
const RETRY_MS = 50
const RETRY_MS_MAX = 5_000

export type UnusedIsrs = ReturnType<typeof createUnusedIsrs>

/** Scans the topics in rounds, and retries those whose ISRs are still incomplete. */
export function createUnusedIsrs(ports: Ports) {
  const { nodeId, clock, image, isStopped, halt } = ports
  /** The ids of the topics to scan, now and after a pause. */
  const due = new Set<string>()
  const postponed = new Set<string>()
  const { open, propose } = createProposals(ports, postponed)
  /** Followers that did not respond. They are skipped for the rest of the round. */
  const silent = new Set<number>()
  let retry: Timer | undefined
  let retryMs = RETRY_MS
  let isWorking = false

  async function work(): Promise<void> {
    isWorking = true
    while (due.size > 0 && !isStopped()) {
      await sleep(clock, 0)
      for (const batch of batches(ports, due, open)) {
        if (isStopped()) return
        const followers = new Set(batch.flatMap(({ missing }) => missing))
        const responsive = [...followers].filter((id) => !silent.has(id))
        await (responsive.length > 0
          ? Promise.all(responsive.map((id) => queryFollower(ports, id, batch, silent)))
          : sleep(clock, 0))
        for (const { topicId, missing, joining } of batch) {
          if (joining.length < missing.length) postponed.add(topicId)
        }
        await propose(batch.filter(({ joining }) => joining.length > 0))
      }
    }
    isWorking = false
    silent.clear()
    if (postponed.size > 0) retryLater()
    else retryMs = RETRY_MS
  }

  function retryLater(): void {
    if (isStopped() || retry !== undefined) return
    retry = clock.setTimeout(() => {
      retry = undefined
      retryMs = Math.min(2 * retryMs, RETRY_MS_MAX)
      for (const topicId of postponed) review(topicId)
      postponed.clear()
    }, retryMs)
  }

  function review(topicId: string): void {
    due.add(topicId)
    if (!isWorking) work().catch(halt)
  }

  return {
    /**
     * Call this when a partition that is not loaded has changed, or when a partition has just been
     * unloaded.
     */
    changed(of: TopicIdPartition, state: PartitionState | undefined): void {
      if (open.get(of)?.partitionEpoch !== state?.partitionEpoch) open.delete(of)
      if (state === undefined || due.has(of.topicId)) return
      if (missingFollowers(image(), nodeId, state).length > 0) review(of.topicId)
    },
    /** Call this when a broker has become eligible for ISRs. */
    reviewAll(): void {
      for (const { id } of image().topics()) review(id)
    },
    /**
     * Call this when the partition is loaded.
     * @returns the followers that an open proposal adds to the ISR. The high watermark must wait for them.
     */
    handOver(of: TopicIdPartition, partitionEpoch: number): Joining {
      const proposal = open.get(of)
      open.delete(of)
      return proposal?.partitionEpoch === partitionEpoch ? proposal.joining : []
    },
    hasProposals: (topicId: string): boolean => open.topics.has(topicId),
    topicDeleted: open.deleteTopic,
    stop(): void {
      if (retry !== undefined) clock.clearTimeout(retry)
    },
  }
}

type OpenProposals = ReturnType<typeof createProposals>['open']

/** Yields the candidates of the due topics in batches. The image may change between them. */
function* batches({ nodeId, config, image, table }: Ports, due: Set<string>, open: OpenProposals) {
  const batchMax = Math.min(CANDIDATES_MAX, 2 * config.int('internal.slice.partitions'))
  let batch: Candidate[] = []
  let scanned = 0
  for (const topicId of due) {
    due.delete(topicId)
    for (let partition = 0; ; partition++) {
      const of = { topicId, partition }
      const state = partitionInImage(image(), of)
      if (state === undefined) break
      const missing = missingFollowers(image(), nodeId, state)
      const isProposed = () => open.get(of)?.partitionEpoch === state.partitionEpoch
      if (missing.length > 0 && table.find(of) === undefined && !isProposed()) {
        batch.push({ topicId, partition, state, missing, joining: [] })
      }
      if (batch.length < batchMax && ++scanned < SCANNED_MAX) continue
      yield batch
      batch = []
      scanned = 0
    }
  }
  yield batch
}

/**
 * Asks the follower in which of these partitions it has no records, and adds it to `joining` of
 * those partitions.
 */
async function queryFollower(
  { link, image }: Ports,
  id: number,
  batch: Candidate[],
  silent: Set<number>,
) {
  const queried = batch.filter(({ missing }) => missing.includes(id))
  const topics = byTopic(queried, ({ partition, state }) => ({
    partition,
    leaderEpoch: state.leaderEpoch,
  }))
  try {
    const options = { timeoutMs: TIMEOUT_MS, lane: 'bulk', mayLackInbox: true } as const
    const response = await link.call(ListUnusedReplicas, 0, id, { topics }, options)
    if (response.brokerEpoch !== image().brokers().get(id)?.epoch) return
    const unused = new Map(response.topics.map((each) => [each.topicId, new Set(each.partitions)]))
    const member = { id, brokerEpoch: response.brokerEpoch }
    for (const each of queried) {
      if (unused.get(each.topicId)?.has(each.partition)) each.joining = [...each.joining, member]
    }
  } catch (error) {
    if (!(error instanceof LinkError)) throw error
    silent.add(id)
  }
}

/** @param postponed - gets the topics whose proposals the controller has rejected */
function createProposals(ports: Ports, postponed: Set<string>) {
  const { nodeId, clock, image, table, alterPartitions, isStopped } = ports
  /** Possibly committed proposals. Each is kept until the image has a later partition epoch. */
  const open = createPartitionMap<{ partitionEpoch: number; joining: Joining }>()

  /**
   * Check that the replica has no records. It is not enough that it is unloaded: a replica with records is also
   * unloaded during a start, or while its log directory is offline.
   */
  const isStillUnused = (of: Candidate) =>
    table.find(of) === undefined &&
    partitionInImage(image(), of)?.partitionEpoch === of.state.partitionEpoch &&
    ports.isUnusedIn(of, of.state.leaderEpoch)

  /**
   * Sends the proposals. A proposal without a response is repeated unchanged, because the controller may
   * still accept it.
   */
  async function propose(candidates: Candidate[]): Promise<void> {
    let left = candidates.filter(isStillUnused)
    while (left.length > 0 && !isStopped()) {
      for (const each of left) {
        open.set(each, { partitionEpoch: each.state.partitionEpoch, joining: each.joining })
      }
      const proposals = left.map((each) => proposalOf(each, nodeId, ports.brokerEpoch()))
      const responses = await alterPartitions.ask(proposals)
      const withOutcome = (wanted: string) =>
        left.filter((_, i) => responses[i]?.outcome === wanted)
      for (const each of withOutcome('rejected')) {
        open.delete(each)
        postponed.add(each.topicId)
      }
      left = withOutcome('unknown')
      if (left.length > 0) await sleep(clock, RETRY_MS)
      left = left.filter(isStillUnused)
    }
  }

  return { open, propose }
}

const none: number[] = []

/**
 * Returns the followers outside the ISR that could join it. Followers that never unload replicas are left
 * out: their fetches make this leader load the partition, and expand the ISR as usual.
 */
export function missingFollowers(
  image: MetadataImage,
  nodeId: number,
  state: SharedFields,
): number[] {
  const { leader, replicas, isr } = state
  if (leader !== nodeId || isr.length >= replicas.length) return none
  return replicas.filter((id) => {
    if (isr.includes(id)) return false
    const broker = image.brokers().get(id)
    if (!unloadsReplicas(broker) || broker.fenced || broker.inControlledShutdown) return false
    const directory = directoryOn(state, id)
    return directory === undefined || isOnlineDirectory(directory, broker.logDirs)
  })
}

/**
 * Uses the broker epoch -1 for the followers that are already in the ISR, so that the controller does
 * not check their epochs. This is safe: a restart that can lose records raises the partition epoch, so
 * the controller would reject the proposal anyway.
 */
function proposalOf(of: Candidate, nodeId: number, ownEpoch: number): IsrProposal {
  const { topicId, partition, state, joining } = of
  const isr = state.isr.map((id) => ({ brokerId: id, brokerEpoch: id === nodeId ? ownEpoch : -1 }))
  for (const { id, brokerEpoch } of joining) isr.push({ brokerId: id, brokerEpoch })
  const { leaderEpoch, partitionEpoch } = state
  return { topicId, partition, leaderEpoch, partitionEpoch, isr, kind: 'expands' }
}
