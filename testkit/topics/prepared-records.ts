import type { Client } from '../../runtime/client/client.ts'
import { createImporter, needsNoImport } from '../../runtime/client/import/importer.ts'
import { hasSubject, type ProduceOptions } from '../../runtime/client/input/record-options.ts'
import type { ImportedRecord } from '../../runtime/client/json.ts'
import { encodeBySchema, registryOf, TO_ENCODE } from '../registry/serializers.ts'

/** Records that a test has made up are not checked, because a test may want the broker to reject or delete them. */
export async function preparedRecords(
  kit: { client(): Client; registry?: Parameters<typeof registryOf>[0] },
  topic: string,
  given: readonly ImportedRecord[],
  options: ProduceOptions,
): Promise<readonly ImportedRecord[]> {
  const records = hasSubject(options) ? await encodeBySchema(kit.registry, given, options) : given
  if (records.every(needsNoImport)) return records
  const importer = createImporter(kit.client(), {
    topic,
    keepsPartitions: true,
    partition: options.partition,
    checksOnlyCopies: true,
    isCompressed: true,
    registry: registryOf(kit.registry),
    toRenew: 'leave out timestamp and offset',
    toEncode: TO_ENCODE,
  })
  return importer.prepare(records)
}
