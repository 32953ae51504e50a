/** The files that a setup file names as the `records` or `values` of a topic. */
import { isUtf8 } from 'node:buffer'
import { createReadStream } from 'node:fs'
import { linesOf } from '../../client/input/lines.ts'
import { recordOf } from '../../client/input/record-lines.ts'
import { type RecordToSend, recordList } from '../../client/input/record-options.ts'
import { firstMistake } from '../../config/shape.ts'
import { UserError } from '../../system/user-error.ts'
import { type Path, readDocument, sizeOfFile } from './document.ts'

/** The cluster keeps the records of its options in memory, for `reset()`. */
const BYTES_MAX = 256 * 1024 * 1024

export type Field = 'records' | 'values'

/** Kafka stores a key, a value or a header as bytes, so `key: 007` means these three digits. */
export const isRecordText = (path: Path): boolean =>
  path[0] === 'headers' || (path.length === 1 && (path[0] === 'key' || path[0] === 'value'))

const HINT = 'if the file has only the values of records, name it as values, not as records'

function recordsInList(file: string, field: Field): readonly RecordToSend[] {
  const { value, mistake } = readDocument(file, field === 'values' ? () => false : isRecordText)
  if (!Array.isArray(value)) {
    throw mistake([], `write a list of ${field}, or one on each line of a .jsonl file`)
  }
  const records = field === 'values' ? value.map((each) => ({ value: each })) : value
  const found = firstMistake(recordList(), records)
  if (found === undefined) return records
  throw mistake(found.path, withHint(found.message))
}

const withHint = (why: string): string =>
  /no such field|is not a record|value is missing/.test(why) ? `${why}; ${HINT}` : why

/** A topic's `subject` encodes a text, but would leave bytes as they are. */
function textOf(line: Buffer): string {
  if (isUtf8(line)) return line.toString()
  throw new UserError(
    'this is not UTF-8; save the file as UTF-8, or write it with samsa produce --file',
  )
}

async function recordsInLines(file: string, field: Field, topic: string): Promise<RecordToSend[]> {
  if (sizeOfFile(file) > BYTES_MAX) {
    throw new UserError(`${file} is larger than 256 MiB; write it with samsa produce --file`)
  }
  const records: RecordToSend[] = []
  let number = 1
  const onReturnsOnly = () => {
    throw new UserError("its lines end in CR alone; convert them with tr '\\r' '\\n'")
  }
  try {
    for await (const lines of linesOf(createReadStream(file), onReturnsOnly)) {
      for (const line of lines) {
        const record =
          field === 'values'
            ? { value: textOf(line) }
            : recordOf(line, { topic, isPartitionDecided: true })
        if (line.length > 0 && record !== undefined) records.push(record)
        number++
      }
    }
  } catch (why) {
    if (!(why instanceof UserError)) throw why
    throw new UserError(`${file}:${number}: ${withHint(why.message)}`, { cause: why })
  }
  return records
}

/** @throws UserError with the line and the cause */
export async function recordsInFile(
  file: string,
  field: Field,
  topic: string,
): Promise<readonly RecordToSend[]> {
  return /\.(jsonc?|ya?ml)$/i.test(file)
    ? recordsInList(file, field)
    : recordsInLines(file, field, topic)
}
