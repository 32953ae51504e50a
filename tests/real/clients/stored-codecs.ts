/** Returns the codecs of a partition's stored batches, read from their attributes. */

import { Fetch } from '../../../transport/messages/01-fetch.ts'
import type { Request } from '../../../transport/protocol/api.ts'
import { dialRaw } from '../../support/raw.ts'
import type { Codec } from './client.ts'

const names: Codec[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
/** Positions of the length and the attributes in a batch of format 2. */
const lengthAt = 8
const attributesAt = 21
const bytesMax = 10_000_000
const noId = 'AAAAAAAAAAAAAAAAAAAAAA'

/** Asks each broker, because only the partition's leader answers. */
export async function storedCodecs(bootstrap: string, topic: string): Promise<Set<Codec>> {
  const found = new Set<Codec>()
  for (const address of bootstrap.split(',')) {
    const client = await dialRaw(address)
    const { responses } = await client.send(Fetch, 4, request(topic))
    client.socket.destroy()
    for (const { records } of responses.flatMap(({ partitions }) => partitions)) {
      const bytes = records ?? Buffer.alloc(0)
      for (let at = 0; at + attributesAt < bytes.length;) {
        found.add(names[bytes.readInt16BE(at + attributesAt) & 7]!)
        at += 12 + bytes.readInt32BE(at + lengthAt)
      }
    }
  }
  return found
}

const request = (topic: string): Request<typeof Fetch> => ({
  clusterId: null,
  replicaId: -1,
  replicaState: { replicaId: -1, replicaEpoch: -1 },
  maxWaitMs: 100,
  minBytes: 1,
  maxBytes: bytesMax,
  isolationLevel: 0,
  sessionId: 0,
  sessionEpoch: -1,
  topics: [
    {
      topic,
      topicId: noId,
      partitions: [
        {
          partition: 0,
          currentLeaderEpoch: -1,
          fetchOffset: 0,
          lastFetchedEpoch: -1,
          logStartOffset: -1,
          partitionMaxBytes: bytesMax,
          replicaDirectoryId: noId,
          highWatermark: Number.MAX_SAFE_INTEGER,
          syncedOffset: Number.MAX_SAFE_INTEGER,
          isSyncSlow: false,
        },
      ],
    },
  ],
  forgottenTopicsData: [],
  rackId: '',
})
