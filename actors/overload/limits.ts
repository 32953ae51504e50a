/**
 * The constants of all rules for overload, each with the measurement behind it. The names in backticks are
 * phases of `npm run bench -- --workload day`, on two cores of a 2 GHz Xeon. Most figures come from one to
 * six runs, which vary by a third.
 */
const KIB = 1024
const MIB = 1024 * KIB

/**
 * Shorter turns make smaller messages, which cost more. `uploads`: a quiet write takes 87 ms, and 455 ms
 * on 0.5, which has no such limit.
 */
export const TURN_MS = 30
/**
 * It is below the 1 MiB that a consumer gets of a partition. `few` in one process: 1 % of the records are
 * read after 0.18 s or more, and after 1.7 s without it.
 */
export const TURN_BYTES = 768 * KIB
/**
 * A partition in a request counts as this many bytes. A cluster spends about 140 µs on them in `bulk`, and
 * 45 µs on each record in `many`.
 */
export const ENTRY_COST_BYTES = 8 * KIB
/**
 * It is not measured. By calculation, a quiet connection gets a lead of about 3 s on producers of 200
 * partitions.
 */
export const COST_HALF_LIFE_MS = 500

/** `flood`: a node peaks at 233 MB, and at 314 MB without it. */
export const READING_BYTES_MAX = 8 * MIB
/** `flood`: 6.0 thousand writes a second, and 4.7 without it. */
export const UNANSWERED_BYTES_MAX = 32 * MIB

/** `flood`: 1 % of the records are read after 0.26 s or more, and after 1.5 s without rests. */
export const REST_SHARE = 1 / 2
/**
 * A consumer that lacks fewer responses may catch up by itself. It is measured only together with
 * `REST_SHARE`.
 */
export const BEHIND_FROM_RESPONSES = 4

/** `many` in one process: 31 thousand writes a second, and 24 with 0 ms. */
export const GATHER_MS = 300
/** `many`: 31 thousand writes a second, and 25 if only waiting writes begin the gathering. */
export const GATHER_FROM_ENTRIES = 128
/**
 * Narrower responses cost little, so the 6 partitions of `few` never wait. It is measured only together
 * with `GATHER_MS`.
 */
export const GATHER_FROM_PARTITIONS = 16
/**
 * The estimate of bytes is far too low in a compacted log, so offsets count, too. No phase has such a log.
 */
export const GATHERED_RECORDS_MAX = 500

/**
 * `flood` for 48 s: no ISR shrinks, but three do by Kafka's rule. `restart`: 5.1 thousand writes a second,
 * and 2.6 by Kafka's rule. If the high watermark never waits, the follower is still out after 20 s.
 */
export const FAST_FOLLOWER_BYTES_PER_MS = 4_000
