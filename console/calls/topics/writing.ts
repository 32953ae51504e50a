/** Checks and writes the records of a form or a file. */

import { createImporter } from '../../../runtime/client/import/importer.ts'
import { recordFromLine } from '../../../runtime/client/input/record-lines.ts'
import { type ImportedRecord, withOrigin } from '../../../runtime/client/json.ts'
import { produce } from '../../../runtime/client/produce.ts'
import { prefixed } from '../../../util/user-error.ts'
import type { CallContext } from '../../context/call.ts'
import { slicesOfCall } from '../../context/pause.ts'
import type { RecordPosition, WriteInput } from '../../model/records.ts'
import { topicNamed } from './partitions.ts'

async function registryOf({ registry }: CallContext) {
  const { registryClient } = await import('../../../runtime/client/registry/registry.ts')
  return registry && registryClient(registry)
}

/** @returns the position of the last record @throws UserError that names the line */
export async function writeRecords(
  context: CallContext,
  input: WriteInput,
): Promise<RecordPosition | null> {
  const { topic, keepsPartitions, keepsTimestamps, onlyChecks } = input
  // This keeps a mistyped name from creating a topic.
  await topicNamed(context.client, topic)
  const slices = slicesOfCall(context)
  const records: ImportedRecord[] = []
  for (const { text, line } of input.records) {
    try {
      const record = recordFromLine(Buffer.from(text), { topic, isPartitionDecided: true })
      if (record === undefined) continue
      if (!keepsTimestamps) delete record.timestamp
      records.push(withOrigin(record, { line }))
    } catch (why) {
      throw line === undefined ? why : prefixed(`line ${line}`, why)
    }
    if (slices.isOver()) await slices.next()
  }
  const importer = createImporter(context.client, {
    topic,
    isNew: false,
    keepsPartitions,
    registry: () => registryOf(context),
    toRenew: 'turn off "Keep the timestamps"',
    toEncode:
      'use samsa copy, which brings the schemas along, or samsa produce --from-json --subject',
  })
  const checked = await (onlyChecks ? importer.check(records) : importer.prepare(records))
  const last = onlyChecks ? undefined : (await produce(context.client, topic, checked)).at(-1)
  return last === undefined ? null : { partition: last.partition, offset: last.offset }
}
