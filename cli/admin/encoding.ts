import type { Client } from '../../runtime/client/client.ts'
import type { EncodingOptions } from '../../runtime/client/input/record-options.ts'
import type { ProducerRecord } from '../../runtime/client/produce.ts'
import {
  eitherWay,
  encodedPart,
  encodedRecord,
  encodersOf,
} from '../../runtime/client/registry/records.ts'
import { utf8At } from '../../runtime/schema-formats/model/bytes.ts'
import { UserError } from '../../util/user-error.ts'
import { findRegistry } from './find-registry.ts'
import type { TargetCluster } from './target.ts'

/** Each call throws a UserError that names the field. */
export type InputEncoder = {
  /** For a record whose key and value are bytes of the input. @returns undefined for a blank line */
  line(record: ProducerRecord): ProducerRecord | undefined
  record(record: ProducerRecord): ProducerRecord
  key(text: string): Buffer | string
}

function utf8Text(bytes: Buffer): string {
  const text = utf8At(bytes)
  if (text !== undefined) return text
  throw new UserError('it is not UTF-8; convert the input, as with iconv -f cp1252 -t utf-8')
}

/** @throws UserError if the registry or a subject is missing */
export async function encoding(
  client: Client,
  target: TargetCluster,
  options: EncodingOptions,
): Promise<InputEncoder> {
  const registry = await findRegistry(target, client)
  const encoders = await encodersOf(registry, options).catch(async (why: unknown) => {
    const { subject = '', keySubject = '' } = options
    const all = await registry.subjects().catch((): string[] => [])
    // People often give the name of the topic.
    for (const [name, meant] of [
      [subject, `${subject}-value`],
      [keySubject, `${keySubject}-key`],
    ] as const) {
      if (all.includes(name) || !all.includes(meant)) continue
      throw new UserError(`subject ${name} does not exist; did you mean ${meant}?`)
    }
    throw why
  })
  /** Keys are often plain words. A value must be JSON, or a damaged line might pass as a string. */
  const key = (text: string) =>
    encodedPart('key', encoders, (by) =>
      eitherWay(
        () => by.encodeText(text),
        () => by.encode(text),
      ),
    ) ?? text
  return {
    key,
    record: (record) => encodedRecord(encoders, record),
    line(record) {
      if (encoders.key && Buffer.isBuffer(record.key)) record.key = key(utf8Text(record.key))
      if (!encoders.value || !Buffer.isBuffer(record.value)) return record
      const text = utf8Text(record.value).trim()
      if (text === '' && record.key === undefined) return undefined
      record.value = encodedPart('value', encoders, (by) => by.encodeText(text))
      return record
    },
  }
}
