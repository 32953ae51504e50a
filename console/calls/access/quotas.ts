/** Lists and changes client quotas with the user's client, so the brokers check the rights. */
import * as v from 'valibot'
import { grouped, sortedBy } from '../../../actors/common/lists.ts'
import { QUOTA_NAMES } from '../../../runtime/client/quota-names.ts'
import {
  alterQuotas,
  entityTypes,
  listQuotas,
  type Quota,
  quotaText,
  quotaValueOf,
} from '../../../runtime/client/quotas.ts'
import { named, oneOf, options, text } from '../../../runtime/config/shape.ts'
import { UserError } from '../../../runtime/system/user-error.ts'
import type { CallTable } from '../../common/call.ts'
import type { QuotaRow } from '../../model/access.ts'
import { contains, listed } from './common.ts'

/** Sorts by user, then by client id. A default comes before the names. */
const keyOf = ({ entity }: Quota): string =>
  entityTypes.map((type) => (type in entity ? `0${entity[type] ?? ''}` : '1')).join('\0')

const rowOf = (same: Quota[]): QuotaRow => ({
  entity: Object.fromEntries(
    Object.entries(same[0]?.entity ?? {}).map(([type, name]) => [type, name ?? '']),
  ),
  values: Object.fromEntries(same.map(({ name, value }) => [name, quotaText(name, value)])),
})

export const quotaCalls: CallTable = {
  quotaList: {
    needs: [],
    input: () => options({ contains: text() }),
    async run({ client }, input) {
      const byEntity = grouped(sortedBy(await listQuotas(client), keyOf), keyOf)
      return listed([...byEntity.values()].map(rowOf), ({ entity }) =>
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
      })
    },
    async run({ client }, { entity, values }) {
      const parts = Object.entries(entity).map(([type, name]) => [type, name || null] as const)
      const changes = Object.entries(values).map(
        ([name, text]) => [name, text === '' ? null : quotaValueOf(name, text)] as const,
      )
      // Kafka would store it as a name that no client has.
      const isPattern = parts.some(([, name]) => name?.includes('*'))
      if (isPattern && changes.some(([, value]) => value !== null)) {
        throw new UserError('a quota takes no *; give a name, or none for the default')
      }
      await alterQuotas(client, Object.fromEntries(parts), new Map(changes))
      return {}
    },
  },
}
