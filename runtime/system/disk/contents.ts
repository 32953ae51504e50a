/**
 * The contents of the files of a disk in memory. A content is a short list of *pieces* of blobs.
 *
 * Replicas write the same bytes, so they share blobs: if an append equals the bytes that follow the
 * file's last piece in its blob, only the piece grows. Other bytes begin a new piece. The bytes of a
 * piece never change, so no write can change another file (S25).
 */
import { type Blob, type Blobs, noBytes } from './blobs.ts'

type SharedBlob = Blob & { key: number; users: Piece[] }
type Piece = { blob: SharedBlob; start: number; end: number }

export type Content = { pieces: Piece[]; size: number }

/** The key covers the offset and the CRC of a batch. */
const KEY_BYTES = 32
const KEYS = 2 ** 14
/** Many small files are equal. With this limit, a blob's users are searched quickly. */
const USERS_MAX = 32
const ZEROS_BYTES = 1024 * 1024

function keyOf(bytes: Buffer): number {
  let hash = 0
  for (let at = Math.min(bytes.length, KEY_BYTES); at-- > 0; )
    hash = Math.imul(hash ^ (hash >>> 15) ^ (bytes[at] ?? 0), 0x9e3779b1)
  return (hash >>> 16) % KEYS
}

/** Arrays that grow by `push` reserve room for 16 more entries, and there may be a million of them. */
function pieceOf(blob: SharedBlob, start: number, end: number): Piece {
  const piece = { blob, start, end }
  blob.users = blob.users.concat(piece)
  return piece
}

/** New pieces for a range of a content. */
function slice({ pieces }: Content, from: number, to: number): Piece[] {
  let position = 0
  return pieces.flatMap(({ blob, start, end }) => {
    const shift = start - position
    position += end - start
    const [first, last] = [Math.max(start, from + shift), Math.min(end, to + shift)]
    return first < last ? [pieceOf(blob, first, last)] : []
  })
}

function createSharing(blobs: Blobs) {
  /** The latest blobs, by the key of their first bytes. */
  const recent = new Map<number, SharedBlob>()

  /** @returns false if the blob has other bytes at this position */
  function put(blob: Blob, bytes: Buffer, position: number): boolean {
    const known = Math.min(bytes.length, blob.size - position)
    if (known > 0 && !blobs.holds(blob, bytes, known, position)) return false
    if (known < bytes.length) blobs.append(blob, known === 0 ? bytes : bytes.subarray(known))
    return true
  }

  return {
    put,
    newPiece(bytes: Buffer): Piece {
      const key = keyOf(bytes)
      const found = recent.get(key)
      if (found && found.users.length < USERS_MAX && put(found, bytes, 0))
        return pieceOf(found, 0, bytes.length)
      const blob = { id: 0, size: 0, stored: 0, tail: noBytes, key, users: [] }
      try {
        blobs.append(blob, bytes)
      } catch (error) {
        blobs.shorten(blob, 0)
        throw error
      }
      recent.set(key, blob)
      return pieceOf(blob, 0, bytes.length)
    },
    release(piece: Piece): void {
      const { blob } = piece
      blob.users = blob.users.filter((each) => each !== piece)
      const used = blob.users.reduce((most, { end }) => Math.max(most, end), 0)
      blobs.shorten(blob, used)
      if (used === 0 && recent.get(blob.key) === blob) recent.delete(blob.key)
    },
  }
}

export type Contents = ReturnType<typeof createContents>

export function createContents(blobs: Blobs) {
  const { put, newPiece, release } = createSharing(blobs)

  function replace(content: Content, pieces: Piece[], size: number): void {
    for (const piece of content.pieces) release(piece)
    content.pieces = pieces
    content.size = size
  }

  function append(content: Content, bytes: Buffer): void {
    const last = content.pieces.at(-1)
    if (last && put(last.blob, bytes, last.end)) last.end += bytes.length
    else content.pieces = content.pieces.concat(newPiece(bytes))
    content.size += bytes.length
  }

  function resize(content: Content, size: number): void {
    if (size < content.size) replace(content, slice(content, 0, size), size)
    while (content.size < size)
      append(content, Buffer.alloc(Math.min(size - content.size, ZEROS_BYTES)))
  }

  return {
    resize,
    write(content: Content, bytes: Buffer, position: number): void {
      if (bytes.length === 0) return
      if (position > content.size) resize(content, position)
      if (position === content.size) {
        append(content, bytes)
        return
      }
      // Only this call can fail, so it comes first.
      const written = newPiece(bytes)
      const end = position + bytes.length
      const pieces = slice(content, 0, position).concat(written, slice(content, end, content.size))
      replace(content, pieces, Math.max(content.size, end))
    },
    /** @returns the number of bytes read */
    read(content: Content, into: Buffer, at: number, length: number, position: number): number {
      let done = 0
      let skipped = position
      for (const { blob, start, end } of content.pieces) {
        const count = Math.min(end - start - skipped, length - done)
        if (count > 0) {
          blobs.read(blob, into, at + done, count, start + skipped)
          done += count
        }
        skipped = Math.max(0, skipped - (end - start))
      }
      return done
    },
  }
}
