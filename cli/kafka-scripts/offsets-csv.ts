/** The CSV that `kafka-consumer-groups` writes with `--export`, and reads with `--from-file`. */
import { readFileSync } from 'node:fs'
import { UserError } from '../../runtime/system/user-error.ts'
import { errorMessage } from '../../transport/error-message.ts'
import { integerOf } from './arguments.ts'

export type SavedOffset = { group: string; topic: string; partition: number; offset: number }

/** Kafka's library also quotes each text above 24 characters, or with a character before `-`. */
const quoted = (text: string): string =>
  /^[^\0-,]{0,24}$/.test(text) ? text : `"${text.replaceAll('"', '""')}"`

export const csvLine = (cells: readonly (string | number)[]): string =>
  cells.map((cell) => quoted(String(cell))).join()

const cellsIn = (line: string): string[] =>
  [...`${line},`.matchAll(/"((?:[^"]|"")*)",|([^,]*),/gy)].map(
    ([, inQuotes, plain = '']) => inQuotes?.replaceAll('""', '"') ?? plain,
  )

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch (cause) {
    throw new UserError(`cannot read ${file}: ${errorMessage(cause)}`, { cause })
  }
}

/**
 * @param groups those of `--group`. If it is only one, the lines need not name it.
 * @throws UserError
 */
export function readOffsets(file: string, groups: readonly string[]): SavedOffset[] {
  return textOf(file)
    .split(/\r?\n/)
    .flatMap((line, at) => {
      if (line.trim() === '') return []
      const place = `${file}, line ${at + 1}`
      const given = cellsIn(line)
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
        partition: integerOf(partition, `${place}: the partition`),
        offset: integerOf(offset, `${place}: the offset`, 0, Number.POSITIVE_INFINITY),
      }
    })
}
