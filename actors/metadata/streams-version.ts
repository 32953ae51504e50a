/** The levels of streams.version. 0: no streams groups. 1: streams groups (KIP-1071). */

/** New clusters begin with it. */
export const STREAMS_VERSION = 1
