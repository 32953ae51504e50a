/** Node's `Buffer` for the browser: the package `buffer`, with the parts that it lacks. */
import { Buffer } from 'buffer/index.js'

const { from } = Buffer
const { toString: textOf, write } = Buffer.prototype

/** The package reads both alphabets as `base64`. */
const known = (encoding: unknown) => (encoding === 'base64url' ? 'base64' : encoding)

Object.assign(Buffer, {
  from: (value: unknown, second: unknown, third: unknown) =>
    Reflect.apply(from, Buffer, [value, known(second), third]),
  of: (...bytes: number[]) => from(bytes),
})

Object.assign(Buffer.prototype, {
  toString(this: Buffer, encoding?: string, start?: number, end?: number): string {
    if (encoding !== 'base64url') return textOf.call(this, encoding, start, end)
    const text = textOf.call(this, 'base64', start, end)
    return text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
  },
  write(this: Buffer, text: string, ...rest: unknown[]): number {
    return Reflect.apply(write, this, [text, ...rest.map(known)])
  },
  base64urlSlice(this: Buffer, start: number, end: number): string {
    return this.toString('base64url', start, end)
  },
  utf8Slice(this: Buffer, start: number, end: number): string {
    return this.toString('utf8', start, end)
  },
  utf8Write(this: Buffer, text: string, at: number): number {
    return this.write(text, at)
  },
})

export { Buffer }
