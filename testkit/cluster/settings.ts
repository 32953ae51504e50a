/** The dynamic configurations and the quotas of a cluster at its start, which a reset restores. */
import { RESERVED_IDS_PREFIX } from '../../actors/config/reserved-ids.ts'
import type { ConfigResource } from '../../actors/config/types.ts'
import { isElrEnabled, MIN_ISR } from '../../actors/metadata/elr-version.ts'
import type { MetadataImage } from '../../actors/metadata/image.ts'
import { allQuotas, type EntityQuotas, entityKey } from '../../actors/metadata/quotas.ts'
import { alterConfigs } from '../../runtime/client/configs.ts'
import { checkErrorCode } from '../../runtime/client/failures.ts'
import { AlterClientQuotas } from '../../transport/messages/49-alter-client-quotas.ts'
import { restoreMinIsr } from '../data-directory/min-isr.ts'
import type { Kit } from '../kit.ts'

type Configs = { resource: ConfigResource; values: ReadonlyMap<string, string> }

export type ClusterSettings = {
  configs: ReadonlyMap<string, Configs>
  quotas: ReadonlyMap<string, EntityQuotas>
}

const ALL_BROKERS = 'broker '

export const settingsOf = (image: MetadataImage | undefined): ClusterSettings => ({
  configs: new Map(
    Array.from(image?.configResources() ?? [], (resource) => [
      `${resource.type} ${resource.name}`,
      { resource, values: new Map(image?.configs(resource)) },
    ]),
  ),
  quotas: new Map(
    (image ? allQuotas(image.quotas()) : []).map((each) => [entityKey(each.entity), each]),
  ),
})

type Values<Value> = { values: ReadonlyMap<string, Value> }

/** @returns each entry with the values that differ from the wanted ones; null removes a value */
const differences = <Value, Entry>(
  now: ReadonlyMap<string, Entry & Values<Value>>,
  wanted: ReadonlyMap<string, Entry & Values<Value>>,
) =>
  Array.from(new Map([...now, ...wanted]), ([name, entry]) => {
    const [from, to] = [now, wanted].map((all) => all.get(name)?.values)
    const keys = [...(from?.keys() ?? []), ...(to?.keys() ?? [])]
    const changed = keys.filter((key) => from?.get(key) !== to?.get(key))
    return { entry, changes: new Map(changed.map((key) => [key, to?.get(key) ?? null])) }
  })

/** @param topics - those that stay. The reset creates the others again, with their configurations. */
export async function restoreConfigs(
  kit: Kit,
  image: MetadataImage,
  { configs }: ClusterSettings,
  topics: ReadonlySet<string>,
): Promise<void> {
  for (const { entry, changes } of differences<string, Configs>(
    settingsOf(image).configs,
    configs,
  )) {
    const { type, name } = entry.resource
    if (type === 'broker' && isElrEnabled(image)) changes.delete(MIN_ISR)
    // The registry never gives an id twice, not even after a reset.
    for (const key of changes.keys()) if (key.startsWith(RESERVED_IDS_PREFIX)) changes.delete(key)
    if (changes.size === 0 || (type === 'topic' && !topics.has(name))) continue
    await alterConfigs(kit.client(), { type, name }, changes)
  }
  await restoreMinIsr(kit, configs.get(ALL_BROKERS)?.values.get(MIN_ISR))
}

export async function restoreQuotas(
  kit: Kit,
  image: MetadataImage,
  { quotas }: ClusterSettings,
): Promise<void> {
  const entries = differences<number, EntityQuotas>(settingsOf(image).quotas, quotas)
    .filter(({ changes }) => changes.size > 0)
    .map(({ entry: { entity }, changes }) => ({
      entity,
      ops: Array.from(changes, ([key, value]) => ({
        key,
        value: value ?? 0,
        remove: value === null,
      })),
    }))
  if (entries.length === 0) return
  const client = kit.client()
  await client.retrying(async () => {
    const changed = await client.request(AlterClientQuotas, { entries })
    for (const { errorCode, errorMessage } of changed.entries)
      checkErrorCode(errorCode, 'a quota', errorMessage)
  })
}
