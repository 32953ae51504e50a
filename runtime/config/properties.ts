/** Java's property files. Each property keeps its line number and original text, for errors. */

import { readFileSync } from 'node:fs'
import { type Pair, parseLines } from 'dot-properties'
import { decodeText, markedEncoding } from '../../util/decode-text.ts'
import { errorMessage } from '../../util/error-message.ts'
import type { Disk } from '../system/disk/disk.ts'
import { misconfigured } from './config-error.ts'
import { withoutCommentLines } from './file-text.ts'
import { isCutPem, isRestOfPem } from './pem.ts'

export type Property = {
  name: string
  value: string
  /** Counted from 1. */
  line: number
  /** The value as it is written in the file, with its escapes. */
  written: string
}

const isPair = (node: { type: string }): node is Required<Pair> => node.type === 'PAIR'

/** `\u` without four digits: Java rejects the whole file. */
const brokenEscape = /(?<!\\)(?:\\\\)*\\u(?![\da-f]{4})/i

/** @param file - the name of the file in messages */
export function propertiesOf(text: string, file: string): Property[] {
  // Files that were joined have a byte-order mark at each beginning.
  const unix = text.replace(/(?:\r\n?|\n)\ufeff?/g, '\n')
  let line = 1
  let counted = 0
  const pairs = parseLines(unix, true).filter(isPair)
  return pairs.map(({ key: name, value, range }, at) => {
    const [start, , valueStart = start, end = start] = range
    for (; counted < start; counted++) if (unix[counted] === '\n') line++
    // The lines of a key would become names, which messages show.
    const isCut = isCutPem(value) || (value === '' && pairs[at + 1]?.key.startsWith('-----BEGIN'))
    const isRest = /-----(BEGIN|END)/.test(name) || isRestOfPem(value)
    if (isCut || isRest) {
      const subject = isRest ? '' : `${name}: `
      misconfigured(
        `${file}:${line}: ${subject}a PEM text is cut into several properties; end each of its lines but the last with a backslash, and put no blank after it`,
      )
    }
    if (brokenEscape.test(unix.slice(start, end))) {
      misconfigured(
        `${file}:${line}: ${name}: \\u needs four hexadecimal digits; write \\\\ for a backslash`,
      )
    }
    return { name, value, line, written: unix.slice(valueStart, end) }
  })
}

/** If a name has several values, the last one counts, as in Java. */
export const valuesOf = (properties: readonly Property[]): Map<string, string> =>
  new Map(properties.map(({ name, value }) => [name, value]))

/** @throws ConfigError */
export const parseProperties = (text: string): Map<string, string> =>
  valuesOf(propertiesOf(text, 'line'))

/** @throws ConfigError that names the file */
export const readPropertyLines = (file: string) => propertyLinesOf(file, readFileSync)

function propertyLinesOf(file: string, read: (file: string) => Buffer): Property[] {
  let bytes: Buffer
  try {
    bytes = read(file)
  } catch (error) {
    return misconfigured(`cannot read ${file}: ${errorMessage(error)}`)
  }
  let text: string
  try {
    text = decodeText(bytes, file, withoutCommentLines)
  } catch (error) {
    return misconfigured(errorMessage(error))
  }
  const properties = propertiesOf(text, file)
  const garbled = markedEncoding(bytes)?.startsWith('utf-16') && properties.find(isAppendedUtf8)
  if (garbled)
    misconfigured(`${file}:${garbled.line}: it is no property; save the whole file as UTF-8`)
  return properties
}

/** UTF-8 at the end of a file of UTF-16 is read as one foreign word. It may have turned a protection on. */
const isAppendedUtf8 = ({ name, value }: Property): boolean =>
  value === '' && /^\P{ASCII}+$/u.test(name)

/** @throws ConfigError that names the file */
export const readProperties = (file: string): Map<string, string> =>
  valuesOf(readPropertyLines(file))

/** A missing file has no properties. @throws ConfigError that names the file */
export const storedProperties = (disk: Disk, file: string): Map<string, string> =>
  valuesOf(propertyLinesOf(file, () => disk.readFile(file) ?? Buffer.alloc(0)))
