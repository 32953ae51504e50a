/**
 * Known and intended differences from Kafka: a scenario, a pattern for lines of `differences`, and
 * the reason. In the line `#3 ListOffsets .topics[a].offset: 1 | 2`, #3 is the fourth entry of the
 * scenario's transcript, 1 is Kafka's value and 2 is ours.
 */
export type Deliberate = { scenario: RegExp; where: RegExp; why: string }

const of = (scenario: RegExp, where: RegExp, why: string): Deliberate => ({ scenario, where, why })

export const deliberate: Deliberate[] = [
  of(
    /^DescribeQuorum$/,
    /highWatermark|logEndOffset|leaderEpoch/,
    'the logs contain different records, and Kafka repeats elections on a busy machine',
  ),
  of(/^DescribeQuorum$/, /\.nodes\[.*\.port/, 'each controller has its own port'),
  of(
    /^Metadata of topics$/,
    /#11 /,
    'a topic without name and id is a null pointer in Kafka, which fails the whole request',
  ),
  of(
    /^DescribeTopicPartitions$/,
    /#16 /,
    'Kafka cannot authorize an empty name, and fails the whole request',
  ),
  of(
    /^DescribeConfigs of brokers$/,
    /\[(listeners|log\.dirs|controller\.quorum\.bootstrap\.servers)\]/,
    'each node has its own value',
  ),
  of(
    /^DescribeConfigs of brokers$/,
    /\[log\.flush\.before\.commit\]/,
    'Samsa shows whether a broker syncs before it commits',
  ),
  of(
    /^Produce of packed batches$/,
    /a varint without end, .*: -1 \| 87$/,
    'Kafka has no error code for an invalid varint length in uncompressed records',
  ),
  of(
    /^ShareGroupHeartbeat$/,
    /#1 .*heartbeatIntervalMs: 5000 \| \d+$/,
    'Samsa asks a member that waits for its first partitions to return early',
  ),
  of(
    /^ShareFetch: limits$/,
    /acquired : "120-139#1" \| "125-139#1"$/,
    'Kafka delivers deleted records if the log starts within their batch',
  ),
  of(
    /^InitializeShareGroupState$/,
    /#7 .*startOffset: 9 \| 7$/,
    'Samsa initializes a state epoch once, so that a late copy of the request undoes nothing',
  ),
  of(
    /^StreamsGroupHeartbeat that is refused$/,
    /#29 .*Tasks: null \| \[/,
    'Samsa repeats the assignment to a member that missed it; in Kafka its tasks wait for the next rebalance',
  ),
  of(
    /^Fetch: waits and deletions$/,
    /in a session : "UNKNOWN_TOPIC_OR_PARTITION" \| "UNKNOWN_TOPIC_ID"$/,
    'a session of Kafka remembers the name of a deleted topic; both errors make clients refresh their metadata',
  ),
  of(
    /^Fetch$/,
    /#16 .*bytes: 120 \| 118/,
    'Kafka may return an incomplete last batch, which no client can use; Samsa returns whole batches',
  ),
]
