/** Samsa's own API, only on the link: a broker that may have lost records reads the other replicas. */
import { api } from '../protocol/api.ts'
import {
  array,
  boolean,
  int32,
  int64,
  nullable,
  records,
  string,
  tagged,
  uuid,
} from '../protocol/schema.ts'

/** `lastEpoch` is the leader epoch of the record before `endOffset`, or -1 if that is not known. */
const end = { partition: int32, endOffset: int64, lastEpoch: int32 }

/** The newest epoch that the log knows, even without records, and the epoch of the partition. */
const epochs = { latestEpoch: tagged(0, int32, -1), leaderEpoch: tagged(1, int32, -1) }

/** The log has no records, although its end is above 0. */
const emptied = { isEmptied: tagged(2, boolean, false) }

/** As in Fetch. It is set in place of records if the log in the request must be truncated first. */
const diverging = { divergingEpoch: tagged(0, int32, -1), divergingEnd: tagged(1, int64, -1) }

/** The high watermark as far as the replica knows it, and the epoch of the record before it. */
const committed = { committedEnd: tagged(2, int64, -1), committedEpoch: tagged(3, int32, -1) }

/** The response names the logs that continue or replace those in the request, with `maxBytes` of their records. */
export const ReadReplicas = api(
  { key: 10_003, name: 'ReadReplicas', versions: [0, 0], flexible: 0, listeners: [] },
  {
    maxBytes: int32,
    topics: array({
      topic: string,
      topicId: uuid,
      partitions: array({ ...end, ...epochs, ...emptied }),
      /** Further partitions, which have no log. There may be a million, so they are only numbers. */
      empty: array(int32),
    }),
  },
  {
    logs: array({ topicId: uuid, ...end, startOffset: int64, records, ...diverging, ...committed }),
    /** The replicas whose records may be in an offline log directory. */
    offline: tagged(0, nullable(array({ topicId: uuid, partition: int32 })), null),
  },
)
