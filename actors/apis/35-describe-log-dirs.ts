/**
 * DescribeLogDirs v1-5: the log directories of this broker, and the replicas in them (KIP-113).
 *
 * The size of a volume (v4) is -1 if the system does not report it. Replicas do not move between
 * directories, so there are no future replicas.
 */
import type { Response } from '../../transport/protocol/api.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { DescribeLogDirs } from '../../transport/schemas/35-describe-log-dirs.ts'
import { handler } from '../requests/handler.ts'
import type { BrokerHost } from './hosts/broker.ts'

type Directory = Response<typeof DescribeLogDirs>['results'][number]
type Topic = Directory['topics'][number]

const unknownSpace = { totalBytes: -1, usableBytes: -1 }

export const describeLogDirs = handler<typeof DescribeLogDirs, BrokerHost>(
  DescribeLogDirs,
  { versions: [1, 5], needs: { 'Cluster:Describe': true } },
  ({ topics }, _, host) => {
    const wanted = topics && new Map(topics.map((t) => [t.topic, new Set(t.partitions)]))
    return {
      throttleTimeMs: 0,
      errorCode: errorCodes.NONE,
      results: host.replicas.directories().map(({ id, path, online, cordoned }) => ({
        errorCode: errorCodes[online ? 'NONE' : 'KAFKA_STORAGE_ERROR'],
        logDir: path,
        topics: online ? topicsIn(id) : [],
        ...(host.replicas.space(id) ?? unknownSpace),
        isCordoned: online && cordoned === true,
      })),
    }

    function topicsIn(directoryId: string): Topic[] {
      const found = new Map<string, Topic>()
      for (const { topic: name, partition, log, highWatermark } of host.replicas.rows()) {
        if (log?.directoryId !== directoryId) continue
        if (wanted !== null && !wanted.get(name)?.has(partition)) continue
        const topic = found.get(name) ?? { name, partitions: [] }
        found.set(name, topic)
        topic.partitions.push({
          partitionIndex: partition,
          partitionSize: log.sizeBytes(),
          // The lag is positive if the log ends below the high watermark.
          offsetLag: Math.max(0, highWatermark - log.endOffset()),
          isFutureKey: false,
        })
      }
      return [...found.values()]
    }
  },
  (_, error) => ({ throttleTimeMs: 0, errorCode: errorCodes[error], results: [] }),
)
