/**
 * Compares the positions of fetches with the log of the node that answers: R11, for the quorum and
 * for partitions. A leader returns records only if the requested offset and epoch lie on its log.
 * Otherwise it returns the point where the two logs diverge.
 */
import { MetadataFetch } from '../../../actors/quorum/fetch-wire.ts'
import type { Endpoint } from '../../../transport/links/link.ts'
import { Fetch } from '../../../transport/messages/01-fetch.ts'
import { errorCodes } from '../../../transport/protocol/errors.ts'
import type { SimCluster } from '../world/cluster.ts'
import { answerOf, requestOf } from './decoded.ts'
import type { Entry } from './log-entries.ts'
import type { Logs, LogView } from './logs.ts'
import { METADATA } from './quorum.ts'
import { must } from './violation.ts'

export type PositionChecker = {
  /** A response is being sent. */
  answered(asked: Endpoint, api: string, request: Buffer, response: Buffer): void
}

type FetchPosition = { fetchOffset: number; lastFetchedEpoch: number }
type Told = {
  errorCode: number
  records?: Buffer | null
  divergingEpoch: { epoch: number; endOffset: number }
  logStartOffset: number
  snapshotId: { endOffset: number }
}

/** The last entry that begins below an offset. */
function before(entries: readonly Entry[], offset: number): Entry | undefined {
  let low = 0
  let high = entries.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (entries[middle]!.base < offset) low = middle + 1
    else high = middle
  }
  return entries[low - 1]
}

export function checkPositions(
  cluster: SimCluster,
  logs: Logs,
  isCompacted: (view: LogView) => boolean,
): PositionChecker {
  function check(view: LogView | undefined, asked: FetchPosition, responded: Told): void {
    const { fetchOffset, lastFetchedEpoch } = asked
    const { divergingEpoch, snapshotId } = responded
    if (view === undefined || responded.errorCode !== errorCodes.NONE || lastFetchedEpoch < 0)
      return
    if (snapshotId.endOffset >= 0) return
    const previous = before(view.entries, fetchOffset)
    const details = () => ({
      node: view.nodeId,
      log: view.name,
      asked,
      divergingEpoch,
      bytes: responded.records?.length ?? 0,
      previous,
    })
    if (divergingEpoch.epoch < 0) {
      // The epochs of entries below the log start are no longer known.
      const lies =
        previous === undefined ||
        previous.last < responded.logStartOffset ||
        (previous.epoch === lastFetchedEpoch && previous.last >= fetchOffset - 1)
      must(
        lies || (responded.records?.length ?? 0) === 0,
        'R11',
        'records are returned only for a position that lies on the log',
        details,
      )
      return
    }
    const own = view.entries.findLast(({ epoch }) => epoch <= lastFetchedEpoch)
    if (own === undefined) return
    const next =
      view.entries.find(({ epoch }) => epoch > own.epoch)?.base ?? Number.MAX_SAFE_INTEGER
    // Epochs below the log start are forgotten before the files are deleted.
    const end =
      own.last < responded.logStartOffset ? Math.max(next, responded.logStartOffset) : next
    must(
      divergingEpoch.epoch >= own.epoch &&
        divergingEpoch.epoch <= lastFetchedEpoch &&
        divergingEpoch.endOffset >= own.last + 1 &&
        divergingEpoch.endOffset <= end,
      'R11',
      'a diverging fetch gets the largest epoch that is not above its own, and the end of that epoch',
      () => ({ own, next, ...details() }),
    )
  }

  function quorum(nodeId: number, request: Buffer, response: Buffer): void {
    const asked = requestOf(MetadataFetch, request).topics[0]?.partitions[0]
    const responded = answerOf(MetadataFetch, request, response).responses[0]?.partitions[0]
    if (asked !== undefined && responded !== undefined)
      check(logs.view(nodeId, METADATA), asked, responded)
  }

  /**
   * In a fetch session, a request only names partitions that changed. The others are not checked.
   */
  function partitions(nodeId: number, request: Buffer, response: Buffer): void {
    const { topics } = requestOf(Fetch, request)
    if (topics.length === 0) return
    const replicas = cluster.node(nodeId).parts?.broker?.host.replicas
    for (const { topicId, partitions: responded } of answerOf(Fetch, request, response).responses) {
      const named = topics.find((each) => each.topicId === topicId)
      for (const each of responded) {
        const asked = named?.partitions.find(({ partition }) => partition === each.partitionIndex)
        const replica = replicas?.find({ topicId, partition: each.partitionIndex })
        if (asked === undefined || replica?.role !== 'leader') continue
        const view = logs.viewOf(nodeId, replica)
        // A compacted log no longer shows which records were there.
        if (view !== undefined && !isCompacted(view)) check(view, asked, each)
      }
    }
  }

  return {
    answered({ nodeId }, api, request, response) {
      if (api === MetadataFetch.name) quorum(nodeId, request, response)
      else if (api === Fetch.name) partitions(nodeId, request, response)
    },
  }
}
