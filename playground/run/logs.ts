/** The ends of the logs on each node: the metadata log, and the partitions of the visitor's topics. */
import type { Log } from '../../actors/ports/partition-log.ts'
import { isAbort } from '../../runtime/client/visible-records.ts'
import { decodeEntry, undecodedRecords } from '../../runtime/observe/sources/metadata-log.ts'
import type { ObservedNode } from '../../runtime/observe/sources/observed.ts'
import type { LessonNodes } from '../../testkit/lessons/nodes.ts'
import {
  batches,
  isControl,
  nextOffset,
  partitionLeaderEpoch,
} from '../../transport/records/batch.ts'
import { batchRecords } from '../../transport/records/records.ts'
import { NODES, TOPICS } from '../model/actions.ts'
import { type LogCell, type LogView, METADATA_LOG, type ReplicaView } from '../model/view.ts'

const CELLS = 16
const READ_BYTES = 64 * 1024
const TITLE_MAX = 300

type Readable = Pick<Log, 'read' | 'startOffset' | 'endOffset'>

/** The batches that hold these offsets. A read ends with its segment, so there may be several. */
function* batchesOf(log: Readable, from: number, to: number): Generator<[Buffer, number]> {
  for (let next = Math.max(from, log.startOffset()); next < Math.min(to, log.endOffset());) {
    const bytes = log.read(next, to - next === 1 ? 1 : READ_BYTES, log.endOffset(), true)
    if (bytes.length === 0) return
    for (const at of batches(bytes)) {
      yield [bytes, at]
      next = nextOffset(bytes, at)
    }
  }
}

export function cellsOf(log: Readable, from: number, to: number): LogCell[] {
  const cells = [...batchesOf(log, from, to)].flatMap(([bytes, at]) => {
    const epoch = partitionLeaderEpoch(bytes, at)
    const marker = isControl(bytes, at) && (isAbort(bytes, at) ? 'abort' : 'commit')
    return [...batchRecords(bytes, at)].map(({ offset, value }) => {
      const text = marker || String(value)
      const [producer, number] = text.split('.')
      const title = marker ? `${marker} marker` : `record ${number} of producer-${producer}`
      return { offset, epoch, text, title }
    })
  })
  return cells.filter(({ offset }) => offset >= from && offset < to)
}

function metadataCells(observed: ObservedNode, from: number, to: number): LogCell[] {
  const entries = [...batchesOf(observed.quorum.rpc.replica.log, from, to)]
    .flatMap(([bytes, at]) => [...undecodedRecords(bytes, at)])
    .filter(({ record }) => record.offset >= from)
  return entries.map((entry) => {
    const { offset, epoch, type, topic, fields } = decodeEntry(observed, entry)
    const title = `${type} ${JSON.stringify({ topic, ...fields })}`.slice(0, TITLE_MAX)
    return { offset, epoch, text: type.replace(/Record$|Message$/, ''), title }
  })
}

type Source = Omit<ReplicaView, 'node' | 'cells'> & { cells(from: number, to: number): LogCell[] }

function ofMetadata(
  nodes: LessonNodes,
  id: number,
  observed: ObservedNode | undefined,
): Source | undefined {
  const role = nodes.role(id)
  if (role === undefined || observed === undefined) return undefined
  return {
    role: role.state,
    epoch: role.context.epoch,
    isInSync: true,
    endOffset: observed.quorum.endOffset(),
    highWatermark: Math.max(0, observed.quorum.highWatermark()),
    cells: (from, to) => metadataCells(observed, from, to),
  }
}

function ofPartition(
  nodes: LessonNodes,
  id: number,
  topic: string,
  partition: number,
): Source | undefined {
  const replica = nodes.replica(id, topic, partition)
  if (replica === undefined) return undefined
  const { log, role, context, highWatermark } = replica
  return {
    role,
    epoch: context.leaderEpoch,
    isInSync: true,
    endOffset: log?.endOffset() ?? 0,
    highWatermark,
    cells: (from, to) => (log === undefined ? [] : cellsOf(log, from, to)),
  }
}

export function createLogs(
  nodes: LessonNodes,
  observedOf: (id: number) => ObservedNode | undefined,
) {
  /** The log of a dead node cannot be read, so keep its last view. */
  const lastSeen = new Map<string, ReplicaView>()

  function viewOf(log: string, node: number, source: Source | undefined): ReplicaView {
    const key = `${log} ${node}`
    const last = lastSeen.get(key)
    if (source === undefined) {
      const empty = { node, epoch: 0, isInSync: true, endOffset: 0, highWatermark: 0, cells: [] }
      const role = nodes.isStopping(node) ? 'stopping' : nodes.node(node) ? 'starting' : 'dead'
      return { ...(last ?? empty), role }
    }
    const { endOffset } = source
    const view = { ...source, node, cells: source.cells(endOffset - CELLS, endOffset) }
    lastSeen.set(key, view)
    return view
  }

  const ofTopic = (topic: string): LogView[] =>
    Array.from(
      { length: nodes.image()?.topicByName(topic)?.partitionCount() ?? 0 },
      (_, partition) => ({
        topic,
        partition,
        replicas: NODES.map((id) => ({
          ...viewOf(`${topic}-${partition}`, id, ofPartition(nodes, id, topic, partition)),
          isInSync: nodes.partitionState(topic, partition)?.isr.includes(id) ?? false,
        })),
      }),
    )

  return (): LogView[] => [
    {
      topic: METADATA_LOG,
      partition: 0,
      replicas: NODES.map((id) => viewOf(METADATA_LOG, id, ofMetadata(nodes, id, observedOf(id)))),
    },
    ...TOPICS.flatMap(ofTopic),
  ]
}
