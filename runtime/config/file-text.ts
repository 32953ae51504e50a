/** Reads text files as editors save them. */
import { readFileSync } from 'node:fs'
import { decodeText, lossyText, type WithoutComments } from '../../util/decode-text.ts'

/** @throws UserError with the line that cannot be decoded */
export const readText = (file: string, withoutComments?: WithoutComments): string =>
  decodeText(readFileSync(file), file, withoutComments)

/** A comment, or a property with the lines that its backslashes join to it. */
const commentOrProperty = /^([ \t\f]*[#!].*)|^(?:[^\\\r\n]+|\\(?:\r\n|[\s\S]))+/gm

/** For property files. */
export const withoutCommentLines: WithoutComments = (text) =>
  text.replace(commentOrProperty, (line, comment) => (comment === undefined ? line : '#'))

export const withoutNatsComments: WithoutComments = (text) =>
  withoutCommentLines(text).replace(/^[ \t]*\/\/.*/gm, '#')

/** For formats in which blanks around a line mean nothing. Each line ends in LF, the last one too. */
export const trimmedLines = (text: string): string =>
  `${text
    .trimEnd()
    .split(/\r\n?|\n/)
    .map((line) => line.trim())
    .join('\n')}\n`

/** Editors end a file with line breaks, which are no part of a password. Blanks in its line are. */
export function secretOf(text: string): string {
  const end = text.trimEnd().length
  const blanks = text.slice(end).search(/[\r\n]/)
  return blanks < 0 ? text : text.slice(0, end + blanks)
}

/** For the small files of a log directory. Unedited ones take a fast path, since there may be a million. */
export function plainTextOf(bytes: Buffer): string {
  const text = bytes.toString()
  return /[^ -~\n]| [ \n]| $/.test(text)
    ? trimmedLines(lossyText(bytes)).replace(/[ \t]+/g, ' ')
    : text
}
