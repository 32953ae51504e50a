/**
 * The constants of all rules for overload, each with the measurement behind it. The names in backticks are
 * phases and noisy clients of `npm run bench -- --workload day`, on two cores. The figures come from one to
 * six runs, which vary by up to a third.
 */
const KIB = 1024
const MIB = 1024 * KIB

/** `uploads`: a quiet write takes 32 ms, against 195 ms without such a limit. With 10 ms, it takes 27 ms. */
export const TURN_MS = 30
/** It is below the 1 MiB that a consumer gets of a partition. `few`: without it, a read's p99 is 9 times as long. */
export const TURN_BYTES = 768 * KIB
/** A partition in a request counts as this many bytes. `many`: with 512, the rate is 26 % lower. */
export const ENTRY_COST_BYTES = 8 * KIB
/** `uploads`: a quiet write takes 1.4 times as long with 20 ms, and 1.3 times as long with 10 s. */
export const COST_HALF_LIFE_MS = 500

/** `flood`: without it, a node needs 35 % more memory. */
export const READING_BYTES_MAX = 8 * MIB
/** `flood`: the rate is 28 % higher than without it. */
export const IN_FLIGHT_BYTES_MAX = 32 * MIB

/** `flood`: without rests, a read's p99 is two to six times as long. */
export const REST_SHARE = 1 / 2
/** A consumer that lags by fewer responses may catch up by itself. `few`: with 1, the rate is 11 % lower. */
export const BEHIND_FROM_RESPONSES = 4

/** `many`: the rate is 29 % higher than with 0 ms. */
export const GATHER_MS = 300
/** Smaller responses are cheap. `transactions`: with 1, the p99 from call to read is 2.6 times as long. */
export const GATHER_FROM_PARTITIONS = 16

/**
 * `flood` for 48 s: Kafka's rule shrinks two or three ISRs. `restart` beside two busy loops: with Kafka's
 * rule, the rate is 25 % lower and the p99 2.6 times as long, but the follower joins in 4 s instead of 7 s.
 */
export const FAST_FOLLOWER_BYTES_PER_MS = 4_000
