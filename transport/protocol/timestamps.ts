/** The timestamps with which ListOffsets asks for the end and the start of a log. */
export const LATEST = -1
export const EARLIEST = -2
