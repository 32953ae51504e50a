/** Writes a ZIP archive. Its entries have a fixed date, so the same files give the same bytes. */
import { gzipSync } from 'node:zlib'

const VERSION = 20
const MADE_ON_UNIX = 3 << 8
const UTF8_NAMES = 1 << 11
const DEFLATE = 8
const JANUARY_1980 = 33
const READABLE_FILE = 0o100644

function littleEndian(bytes: 2 | 4, values: number[]): Buffer {
  const buffer = Buffer.alloc(bytes * values.length)
  for (const [at, value] of values.entries()) buffer.writeUIntLE(value, at * bytes, bytes)
  return buffer
}
const short = (...values: number[]) => littleEndian(2, values)
const long = (...values: number[]) => littleEndian(4, values)

/** @throws RangeError beyond 65,535 files or 4 GiB */
export function zip(files: ReadonlyMap<string, Buffer>): Buffer {
  const entries: Buffer[] = []
  const listed: Buffer[] = []
  let offset = 0
  for (const [path, content] of files) {
    // gzip has the same compression and checksum, between a header of 10 bytes and the length.
    const gzip = gzipSync(content)
    const [name, deflated, crc] = [Buffer.from(path), gzip.subarray(10, -8), gzip.subarray(-8, -4)]
    const header = Buffer.concat([
      short(VERSION, UTF8_NAMES, DEFLATE, 0, JANUARY_1980),
      crc,
      long(deflated.length, content.length),
      short(name.length, 0),
    ])
    const entry = Buffer.concat([long(0x04034b50), header, name, deflated])
    entries.push(entry)
    listed.push(long(0x02014b50), short(MADE_ON_UNIX | VERSION), header)
    listed.push(short(0, 0, 0, 0, READABLE_FILE), long(offset), name)
    offset += entry.length
  }
  const directory = Buffer.concat(listed)
  const end = [short(0, 0, files.size, files.size), long(directory.length, offset), short(0)]
  return Buffer.concat([...entries, directory, long(0x06054b50), ...end])
}
