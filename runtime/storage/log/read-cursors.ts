/** Where the last reads of a log ended. The next read from such an offset needs no index. */
import type { Segment } from '../segment/segment.ts'

type ReadCursor = { offset: number; segment: Segment; position: number }

/** The oldest comes first. */
export type ReadCursors = ReadCursor[]

const CURSORS_MAX = 4

export const knownPosition = (cursors: ReadCursors, segment: Segment, offset: number) =>
  cursors.find((cursor) => cursor.offset === offset && cursor.segment === segment)?.position

export function rememberCursor(cursors: ReadCursors, cursor: ReadCursor) {
  if (cursors.length === CURSORS_MAX) cursors.shift()
  cursors.push(cursor)
}

export function dropCursors(cursors: ReadCursors) {
  cursors.length = 0
}
