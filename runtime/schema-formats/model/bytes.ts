/** Reads and writes the parts that Avro and Protobuf have in common, without a Buffer or a BigInt for each. */
import { isUtf8 } from 'node:buffer'

/** @returns undefined if the bytes are no valid UTF-8 */
export function utf8At(bytes: Buffer, start = 0, end = bytes.length): string | undefined {
  const text = bytes.toString('utf8', start, end)
  return text.includes('\ufffd') && !isUtf8(bytes.subarray(start, end)) ? undefined : text
}

export class ByteOutput {
  bytes = Buffer.allocUnsafe(256)
  length = 0

  /** @returns the position of the new bytes. Read `bytes` only after this call */
  grow(count: number): number {
    const at = this.length
    this.length += count
    if (this.length > this.bytes.length)
      this.bytes = Buffer.concat([this.bytes.subarray(0, at)], 2 * this.length)
    return at
  }

  /** @param value - not negative */
  varint(value: number | bigint): void {
    let at = this.grow(10)
    const { bytes } = this
    let wide = value
    if (typeof wide === 'bigint')
      for (; wide > 0xffff_ffffn; wide >>= 7n) bytes[at++] = Number(wide & 0x7fn) | 0x80
    let rest = Number(wide)
    for (; rest > 0x7f; rest = Math.floor(rest / 128)) bytes[at++] = (rest & 0x7f) | 0x80
    bytes[at++] = rest
    this.length = at
  }

  zigzag(value: number | bigint): void {
    if (typeof value === 'number' && Math.abs(value) < 2 ** 52)
      this.varint(value < 0 ? -2 * value - 1 : 2 * value)
    else this.varint((BigInt(value) << 1n) ^ (BigInt(value) >> 63n))
  }

  raw(bytes: Uint8Array): void {
    const at = this.grow(bytes.length)
    this.bytes.set(bytes, at)
  }

  /** @param size - its length in UTF-8 */
  text(text: string, size: number): void {
    const at = this.grow(size)
    // A call into Node costs more than a short loop.
    if (size !== text.length || size > 64) this.bytes.write(text, at)
    else for (let index = 0; index < size; index++) this.bytes[at + index] = text.charCodeAt(index)
  }

  floating(value: number, size: 4 | 8): void {
    const at = this.grow(size)
    if (size === 4) this.bytes.writeFloatLE(value, at)
    else this.bytes.writeDoubleLE(value, at)
  }

  result(): Buffer {
    return this.bytes.subarray(0, this.length)
  }
}
