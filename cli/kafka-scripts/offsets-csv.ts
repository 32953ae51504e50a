/** The CSV that `kafka-consumer-groups` writes with `--export`, and reads with `--from-file`. */
import { readFileSync } from 'node:fs'
import { decodeText, lossyText } from '../../util/decode-text.ts'
import { errorMessage } from '../../util/error-message.ts'
import { UserError } from '../../util/user-error.ts'
import { integerArgument } from './arguments.ts'

export type SavedOffset = { group: string; topic: string; partition: number; offset: number }

/** Kafka's library also quotes each text above 24 characters, or with a character before `-`. */
const quoted = (text: string): string =>
  /^[^\0-,]{0,24}$/.test(text) ? text : `"${text.replaceAll('"', '""')}"`

export const csvLine = (cells: readonly (string | number)[]): string =>
  cells.map((cell) => quoted(String(cell))).join()

/** Spreadsheets use semicolons where the comma is the decimal sign, and tabs for Unicode text. */
const CELLS = [...',;\t'].map((end) => ({
  end,
  pattern: new RegExp(` *"((?:[^"]|"")*)" *${end}|([^${end}]*)${end}`, 'gy'),
}))
const HEADER = /^(group,)?topic,partition,(new-)?offset$/i

/** A group's name may contain each of the separators, but a topic's name may not. */
function cellsIn(line: string): string[] {
  const readings = CELLS.map(({ end, pattern }) => {
    const cells = [...(line.trimEnd() + end).matchAll(pattern)].map(
      ([, inQuotes, plain = '']) => inQuotes?.replaceAll('""', '"') ?? plain.trim(),
    )
    return cells.slice(0, cells.findLastIndex((cell) => cell !== '') + 1)
  }).filter((cells) => /^[\w.-]+$/.test(cells.at(-3) ?? ''))
  return readings.find((cells) => /^\d+$/.test(cells.at(-2) ?? '')) ?? readings[0] ?? []
}

function bytesOf(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch (cause) {
    throw new UserError(`cannot read ${file}: ${errorMessage(cause)}`, { cause })
  }
}

/** @param groups - those of `--group`. If it is only one, the lines need not name it. */
export function readOffsetsCsv(file: string, groups: readonly string[]): SavedOffset[] {
  const bytes = bytesOf(file)
  if (lossyText(bytes).includes('\0'))
    throw new UserError(`${file} is not a text file; save it as CSV in UTF-8`)
  const text = decodeText(bytes, file)
  return text.split(/\r\n?|\n/).flatMap((line, at) => {
    if (/^([\s,;"]*|sep=.\s*)$/.test(line)) return []
    const place = `${file}, line ${at + 1}`
    const given = cellsIn(line)
    if (HEADER.test(given.join())) return []
    const cells = given.length === 3 && groups.length === 1 ? [...groups, ...given] : given
    if (cells.length !== 4) {
      throw new UserError(
        `${place}: write group,topic,partition,offset, or with one --group topic,partition,offset`,
      )
    }
    const [group = '', topic = '', partition = '', offset = ''] = cells
    return {
      group,
      topic,
      partition: integerArgument(partition, `${place}: the partition`),
      offset: integerArgument(offset, `${place}: the offset`, 0, Number.POSITIVE_INFINITY),
    }
  })
}
