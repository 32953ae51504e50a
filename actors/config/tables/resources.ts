/**
 * The configurations of topics, groups, clients and metrics subscriptions in Kafka 4.4. If one is
 * not set, the value of its synonym in the broker's configuration applies.
 *
 * Columns: name, type, default, broker synonym, valid values; `-` for an empty cell.
 */
export const TOPIC_TABLE = `
cleanup.policy                           list          delete      log.cleanup.policy                   [compact, delete]
compression.gzip.level                   int           -1          compression.gzip.level               [1,...,9] or -1
compression.lz4.level                    int           9           compression.lz4.level                [1,...,17]
compression.type                         string        producer    compression.type                     [uncompressed, zstd, lz4, snappy, gzip, producer]
compression.zstd.level                   int           3           compression.zstd.level               [-131072,...,22]
delete.retention.ms                      long          86400000    log.cleaner.delete.retention.ms      [0,...]
errors.deadletterqueue.group.enable      boolean  false
file.delete.delay.ms                     long          60000       log.segment.delete.delay.ms          [0,...]
flush.messages                           long          9223372036854775807  log.flush.interval.messages          [1,...]
flush.ms                                 long          9223372036854775807  log.flush.interval.ms                [0,...]
follower.replication.throttled.replicas  list          ""          -                                    throttled replicas
index.interval.bytes                     int           4096        log.index.interval.bytes             [0,...]
internal.segment.bytes                   int      null  -  -  internal
leader.replication.throttled.replicas    list          ""          -                                    throttled replicas
local.retention.bytes                    long          -2          log.local.retention.bytes            [-2,...]
local.retention.ms                       long          -2          log.local.retention.ms               [-2,...]
max.compaction.lag.ms                    long          9223372036854775807  log.cleaner.max.compaction.lag.ms    [1,...]
max.decompressed.message.bytes           int      2147483639  max.decompressed.message.bytes       [1,...,2147483639]
max.message.bytes                        int           1048588     message.max.bytes                    [0,...]
message.timestamp.after.max.ms           long          3600000     log.message.timestamp.after.max.ms   [0,...]
message.timestamp.before.max.ms          long          9223372036854775807  log.message.timestamp.before.max.ms  [0,...]
message.timestamp.type                   string        CreateTime  log.message.timestamp.type           [CreateTime, LogAppendTime]
min.cleanable.dirty.ratio                double        0.5         log.cleaner.min.cleanable.ratio      [0,...,1]
min.compaction.lag.ms                    long          0           log.cleaner.min.compaction.lag.ms    [0,...]
min.insync.replicas                      int           1           min.insync.replicas                  [1,...]
preallocate                              boolean       false       log.preallocate
remote.copy.lag.bytes                    long     -1          log.remote.copy.lag.bytes            [-1,...]
remote.copy.lag.ms                       long     0           log.remote.copy.lag.ms               [-1,...]
remote.log.copy.disable                  boolean       false
remote.log.delete.on.disable             boolean       false
remote.storage.enable                    boolean       false
retention.bytes                          long          -1          log.retention.bytes
retention.ms                             long          604800000   log.retention.ms                     [-1,...]
segment.bytes                            int           1073741824  log.segment.bytes                    [1048576,...]
segment.index.bytes                      int           10485760    log.index.size.max.bytes             [4,...]
segment.jitter.ms                        long          0           log.roll.jitter.ms                   [0,...]
segment.ms                               long          604800000   log.roll.ms                          [1,...]
unclean.leader.election.enable           boolean       false       unclean.leader.election.enable
`

export const GROUP_TABLE = `
consumer.assignment.interval.ms     int      1000        group.consumer.assignment.interval.ms     [0,...]
consumer.assignor.offload.enable    boolean  true        group.consumer.assignor.offload.enable  -  internal
consumer.heartbeat.interval.ms      int      5000        group.consumer.heartbeat.interval.ms      [1,...]
consumer.session.timeout.ms         int      45000       group.consumer.session.timeout.ms         [1,...]
errors.deadletterqueue.copy.record.enable  boolean  false
errors.deadletterqueue.topic.name   string   ""
share.assignment.interval.ms        int      1000        group.share.assignment.interval.ms        [0,...]
share.assignor.offload.enable       boolean  true        group.share.assignor.offload.enable  -  internal
share.auto.offset.reset             string   latest      -                                         [latest, earliest, by_duration:PnDTnHnMn.nS]
share.delivery.count.limit          int      5           group.share.delivery.count.limit          [2,...]
share.heartbeat.interval.ms         int      5000        group.share.heartbeat.interval.ms         [1,...]
share.isolation.level               string   read_uncommitted  -                                         [read_committed, read_uncommitted]
share.partition.max.record.locks    int      2000        group.share.partition.max.record.locks    [100,...]
share.record.lock.duration.ms       int      30000       group.share.record.lock.duration.ms       [1000,...]
share.renew.acknowledge.enable      boolean  true
share.session.timeout.ms            int      45000       group.share.session.timeout.ms            [1,...]
streams.acceptable.recovery.lag     long     10000       group.streams.acceptable.recovery.lag  [0,...]  internal
streams.assignment.interval.ms      int      1000        group.streams.assignment.interval.ms      [0,...]
streams.assignor.name               string   null        group.streams.assignors
streams.assignor.offload.enable     boolean  true        group.streams.assignor.offload.enable  -  internal
streams.heartbeat.interval.ms       int      5000        group.streams.heartbeat.interval.ms       [1,...]
streams.initial.rebalance.delay.ms  int      3000        group.streams.initial.rebalance.delay.ms  [0,...]
streams.num.standby.replicas        int      0           group.streams.num.standby.replicas        [0,...]
streams.num.warmup.replicas         int      2           group.streams.num.warmup.replicas    [0,...]  internal
streams.rack.aware.assignment.tags  list     ""          group.streams.rack.aware.assignment.tags
streams.session.timeout.ms          int      45000       group.streams.session.timeout.ms          [1,...]
streams.task.offset.interval.ms     int      60000       group.streams.task.offset.interval.ms  [1,...]  internal
`

export const USER_CLIENT_TABLE = `
SCRAM-SHA-256             string  null
SCRAM-SHA-512             string  null
consumer_byte_rate        long    9223372036854775807
controller_mutation_rate  double  2.147483647E9
producer_byte_rate        long    9223372036854775807
request_percentage        double  2.147483647E9
`

export const IP_TABLE = `
connection_creation_rate  int  2147483647  -  [0,...]
`

export const CLIENT_METRICS_TABLE = `
interval.ms  int   300000
match        list  ""
metrics      list  ""
`
