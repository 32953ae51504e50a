/** Decodes records for `samsa consume`. Bytes that cannot be decoded are printed, with a warning. */
import type { Client } from '../../runtime/client/client.ts'
import { type ReceivedRecord, withDecoded } from '../../runtime/client/records.ts'
import { isFaultOfRecord, registryDecoder } from '../../runtime/client/registry/decoder.ts'
import { mayBeLong, parts, schemaIdIn } from '../../runtime/client/wire-format.ts'
import { UserError } from '../../util/user-error.ts'
import { findRegistry } from './find-registry.ts'
import { asOfSource, type TargetCluster } from './target.ts'
import { warn } from './with-client.ts'

/** @returns copies with `decoded` in place of the records that name a schema */
export type DecodeRecords = (
  topic: string,
  records: readonly ReceivedRecord[],
) => Promise<readonly ReceivedRecord[]>

const WARNINGS_MAX = 10

/** Keys are often numbers or UUIDs, which may look like the wire format, so check only values. */
function advising(problem: string, isStrict: boolean): DecodeRecords {
  let hasWarned = false
  return async (topic, records) => {
    if (
      isStrict &&
      records.some((record) => schemaIdIn(record, 'value') && !mayBeLong(record, 'value'))
    ) {
      throw new UserError(
        `the values of ${topic} seem to have a schema, but ${problem}; or add --raw to take them as bytes`,
      )
    }
    if (isStrict || hasWarned || !records.some((record) => schemaIdIn(record, 'value')))
      return records
    hasWarned = true
    warn(`the values of ${topic} seem to have a schema, but ${problem}; --raw hides this warning`)
    return records
  }
}

/**
 * @param isStrict - fails without a registry, for a caller that would otherwise skip records or lose their schemas
 * @throws UserError if the address of `--schema-registry` is wrong
 */
export async function recordDecoder(
  client: Client,
  target: TargetCluster,
  isStrict: boolean,
): Promise<DecodeRecords> {
  const registry = await findRegistry(target, client).catch((why: unknown) => {
    // A variable that was set for another program must not keep the bytes from being printed.
    if (why instanceof UserError && target.options.schemaRegistry === undefined) return why.message
    throw why
  })
  if (typeof registry === 'string')
    return advising(target.isSource ? asOfSource(registry) : registry, isStrict)
  const decode = registryDecoder(registry, client.clock)
  const warned = new Set<string>()
  return async (topic, records) => {
    const all: ReceivedRecord[] = []
    for (const record of records) {
      const decoding = decode(topic, record)
      const decoded = decoding instanceof Promise ? await decoding : decoding
      all.push((decoded.key ?? decoded.value) ? withDecoded(record, decoded) : record)
      const { partition, offset } = record
      for (const part of parts) {
        const error = decoded[part]?.error
        if (isStrict && error !== undefined && !isFaultOfRecord(error)) throw new UserError(error)
        if (error === undefined || warned.has(error) || warned.size >= WARNINGS_MAX) continue
        warned.add(error)
        const more = warned.size === WARNINGS_MAX ? '; only --json shows further problems' : ''
        warn(`${topic}-${partition}, offset ${offset}: the ${part} stays bytes: ${error}${more}`)
      }
    }
    return all
  }
}
