/** Lists and changes quotas with the user's client, so the brokers authorize the requests. */
import * as v from 'valibot'
import type { Client } from '../../../runtime/client/client.ts'
import { QUOTA_NAMES } from '../../../runtime/client/quota-names.ts'
import {
  alterQuotas,
  type ClientQuota,
  entityTypes,
  listQuotas,
  type QuotaTarget,
  quotaText,
  quotaValueOf,
} from '../../../runtime/client/quotas.ts'
import { sortedBy } from '../../../util/lists.ts'
import { flag, named, oneOf, options, text } from '../../../util/shape.ts'
import { UserError } from '../../../util/user-error.ts'
import type { CallTable } from '../../context/call.ts'
import type { QuotaRow } from '../../model/access.ts'
import { checkUserName, contains, limitedList } from './security-settings.ts'

/** Sorts by user, then by client id. A default comes before the names. */
const keyOf = ({ entity }: { entity: QuotaTarget }): string =>
  entityTypes.map((type) => (type in entity ? `0${entity[type] ?? ''}` : '1')).join('\0')

const rowOf = (same: ClientQuota[]): QuotaRow => ({
  entity: Object.fromEntries(
    Object.entries(same[0]?.entity ?? {}).map(([type, name]) => [type, name ?? '']),
  ),
  values: Object.fromEntries(same.map(({ name, value }) => [name, quotaText(name, value)])),
})

/** Kafka would store these as literal names that match no client. */
function checkNames(entity: QuotaTarget): void {
  for (const name of Object.values(entity)) {
    const sign = /\*|^<default>$/.exec(name ?? '')?.[0]
    if (sign) throw new UserError(`a quota takes no ${sign}; give a name, or none for the default`)
  }
  checkUserName(entity.user ?? '')
}

async function checkUnset(client: Client, entity: QuotaTarget, names: string[]): Promise<void> {
  const old = (await listQuotas(client)).find(
    (each) => keyOf(each) === keyOf({ entity }) && names.includes(each.name),
  )
  if (old === undefined) return
  const value = quotaText(old.name, old.value)
  throw new UserError(`${old.name} is ${value} already; choose its row to change it`)
}

export const quotaCalls: CallTable = {
  quotaList: {
    needs: [],
    input: () => options({ contains: text() }),
    async run({ client }, input) {
      const byEntity = Map.groupBy(sortedBy(await listQuotas(client), keyOf), keyOf)
      return limitedList([...byEntity.values()].map(rowOf), ({ entity }) =>
        Object.values(entity).some((name) => contains(name || 'default', input.contains)),
      )
    },
  },
  setQuotas: {
    needs: [],
    input() {
      const part = v.optional(text())
      return options({
        entity: options({ user: part, 'client-id': part, ip: part }),
        values: named(text(), 'quotas by their names', oneOf('quota', QUOTA_NAMES)),
        isNew: v.optional(flag()),
      })
    },
    async run({ client }, { entity, values, isNew }) {
      const parts = Object.entries(entity).map(([type, name]) => [type, name || null] as const)
      const changes = Object.entries(values).map(
        ([name, text]) => [name, text === '' ? null : quotaValueOf(name, text)] as const,
      )
      const of: QuotaTarget = Object.fromEntries(parts)
      if (changes.some(([, value]) => value !== null)) checkNames(of)
      if (isNew) await checkUnset(client, of, Object.keys(values))
      await alterQuotas(client, of, new Map(changes))
      return {}
    },
  },
}
