/** Finds the quotas that apply to a client, and with whom it shares them (KIP-55). */
import { type EntityQuotas, keyPart, type QuotaTables } from '../metadata/quotas.ts'

export type QuotaClient = { principal: string; clientId: string | null }

export type ClientQuotaName =
  'producer_byte_rate' | 'consumer_byte_rate' | 'request_percentage' | 'controller_mutation_rate'

/** Clients with the same `account` share the quota. It is the key of their sensor. */
export type EffectiveQuota = { account: string; perSecond: number }

export type QuotaMatch = { account: string; values: EntityQuotas['values'] }

const anyUser = keyPart('user', null)
const anyClientId = keyPart('client-id', null)

/** The entities that cover a client, the most specific one first. */
export function quotaMatches(
  { clients }: QuotaTables,
  { principal, clientId }: QuotaClient,
): QuotaMatch[] {
  const user = keyPart('user', principal.slice(principal.indexOf(':') + 1))
  const id = keyPart('client-id', clientId ?? '')
  // As in Kafka, the default for client ids does not cover a client without an id.
  const idParts = clientId ? [id, anyClientId, ''] : ['']
  const matches: QuotaMatch[] = []
  for (const userPart of [user, anyUser, '']) {
    for (const idPart of idParts) {
      const values = clients.get(idPart + userPart)?.values
      // Under a default quota, each user or client id has its own sensor.
      if (values) matches.push({ account: (idPart && id) + (userPart && user), values })
    }
  }
  return matches
}

/** The user and client id in a sensor's key. As in Kafka, a part that is not in the key is empty. */
export function namesOfSensor(account: string): { user: string; clientId: string } {
  const [prefix = '', length = 0] = /^client-id(\d+):/.exec(account) ?? []
  const end = prefix.length + Number(length)
  const user = account.slice(end).replace(/^user\d+:/, '')
  return { user, clientId: account.slice(prefix.length, end) }
}

/** Each kind of quota comes from the first entity that sets it. */
export function quotaAmong(
  matches: readonly QuotaMatch[],
  name: ClientQuotaName,
): EffectiveQuota | undefined {
  for (const { account, values } of matches) {
    const perSecond = values.get(name)
    if (perSecond === undefined) continue
    return Number.isFinite(perSecond) ? { account, perSecond } : undefined
  }
  return undefined
}
