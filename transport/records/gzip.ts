/** The codec gzip, from Node's zlib. */
import { gunzipSync, gzipSync } from 'node:zlib'
import { KafkaError } from '../protocol/errors.ts'

export const compressGzip = (plain: Buffer, level?: number): Buffer => gzipSync(plain, { level })

export function decompressGzip(packed: Buffer, maxBytes: number): Buffer {
  try {
    return gunzipSync(packed, { maxOutputLength: Math.max(1, maxBytes) })
  } catch (cause) {
    throw new KafkaError('CORRUPT_MESSAGE', 'gzip cannot decompress the records', cause)
  }
}
