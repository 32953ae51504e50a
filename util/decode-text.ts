/** Turns bytes into text. They are UTF-8, unless a byte-order mark says that they are UTF-16. */
import { encodings } from './libraries.cjs'
import { UserError } from './user-error.ts'

/** Removes the comments of a format from a text, and keeps its line breaks. */
export type WithoutComments = (text: string) => string

/** Bytes that cannot be decoded become U+FFFD. Use it only where the reader skips or rejects such text. */
export const lossyText = (bytes: Uint8Array): string => encodings().legacyHookDecode(bytes)

/** @returns undefined if the bytes begin with no byte-order mark */
export const markedEncoding = (bytes: Uint8Array): string | undefined =>
  encodings().getBOMEncoding(bytes) ?? undefined

/** A valid text may hold U+FFFD, too. */
function isValid(bytes: Uint8Array): boolean {
  try {
    new TextDecoder(markedEncoding(bytes), { fatal: true }).decode(bytes)
    return true
  } catch {
    return false
  }
}

/**
 * A zero counts as an error, because UTF-16 without its mark is often valid UTF-8.
 *
 * @param file - its name in the error
 * @throws UserError with the first line that cannot be decoded outside a comment
 */
export function decodeText(
  bytes: Uint8Array,
  file?: string,
  withoutComments: WithoutComments = (text) => text,
): string {
  const text = lossyText(bytes)
  if (!text.includes('\0') && (!text.includes('\ufffd') || isValid(bytes))) return text
  const checked = text.includes('\0') ? text : withoutComments(text)
  const at = checked.search(/[\0\ufffd]/)
  if (at < 0) return text
  const line = checked.slice(0, at).split(/\r\n?|\n/).length
  const place = file === undefined ? `line ${line}` : `${file}:${line}`
  throw new UserError(`${place}: it is not UTF-8; save the text as UTF-8`)
}
