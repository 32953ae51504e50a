/** The part of `kafka-configs` for users, clients and addresses: quotas and SCRAM credentials. */

import { ITERATIONS_MAX, ITERATIONS_MIN, scramNamed } from '../../actors/security/scram-keys.ts'
import type { Client } from '../../runtime/client/client.ts'
import { alterQuotas, type ClientQuota, listQuotas } from '../../runtime/client/quotas.ts'
import { deleteCredential, listCredentials, setCredential } from '../../runtime/client/users.ts'
import { systemRandom as random } from '../../runtime/system/random.ts'
import { UserError } from '../../util/user-error.ts'
import { integerArgument } from './arguments.ts'
import { doubleText } from './java.ts'

/** The name '' is the default entity. Undefined means all entities. */
export type ClientEntity = { type: string; name: string | undefined }

const parts = [
  { type: 'users', key: 'user', title: 'user-principal' },
  { type: 'clients', key: 'client-id', title: 'client-id' },
  { type: 'ips', key: 'ip', title: 'ip' },
] as const

export const isClientType = (type: string): boolean => parts.some((part) => part.type === type)

const isOf = (entities: readonly ClientEntity[], { entity }: ClientQuota): boolean =>
  parts.every(({ type, key }) => {
    const wanted = entities.find((each) => each.type === type)
    const name = entity[key] === null ? '' : entity[key]
    return wanted === undefined
      ? name === undefined
      : name !== undefined && (wanted.name ?? name) === name
  })

const titleOf = ({ entity }: ClientQuota): string =>
  parts
    .filter(({ key }) => key in entity)
    .map(({ key, title }) =>
      entity[key] === null ? `the default ${title}` : `${title} '${entity[key]}'`,
    )
    .join(', ')

/** Only a user with a name, and without a client, has credentials. */
const userIn = ([first, second]: readonly ClientEntity[]): ClientEntity | undefined =>
  first?.type === 'users' && first.name !== '' && second === undefined ? first : undefined

export async function describeClients(client: Client, entities: readonly ClientEntity[]) {
  const quotas = (await listQuotas(client)).filter((quota) => isOf(entities, quota))
  const lines = [...Map.groupBy(quotas, titleOf)].map(([title, all]) => {
    const values = all.map(({ name, value }) => `${name}=${doubleText(value)}`)
    return `Quota configs for ${title} are ${values.join(', ')}`
  })
  const wanted = userIn(entities)
  if (wanted === undefined) return lines
  for (const [user, all] of Map.groupBy(await listCredentials(client), (each) => each.user)) {
    if ((wanted.name ?? user) !== user) continue
    const values = all.map(({ scram, iterations }) => `${scram.name}=iterations=${iterations}`)
    lines.push(`SCRAM credential configs for user-principal '${user}' are ${values.join(', ')}`)
  }
  return lines
}

type Changes = ReadonlyMap<string, string | null>

async function alterCredentials(client: Client, user: string | undefined, changes: Changes) {
  // All values are checked before the first one is sent.
  const steps = [...changes].map(([name, value]) => {
    const scram = scramNamed(name)
    if (user === undefined || scram === undefined) {
      throw new UserError('change SCRAM credentials of one named user, and quotas in another call')
    }
    if (value === null) return () => deleteCredential(client, { user, scram, iterations: 0 })
    const [, count = '-1', password] = /^(?:iterations=(-?\d+),)?password=(.*)$/s.exec(value) ?? []
    if (!password) throw new UserError(`${name}: write [iterations=4096,password=...]`)
    const iterations =
      count === '-1'
        ? ITERATIONS_MIN
        : integerArgument(count, 'iterations', ITERATIONS_MIN, ITERATIONS_MAX)
    return () => setCredential(client, { user, scram, iterations }, { password, random })
  })
  for (const step of steps) await step()
}

export async function alterClients(
  client: Client,
  entities: readonly ClientEntity[],
  changes: Changes,
) {
  if ([...changes.keys()].some(scramNamed)) {
    return alterCredentials(client, userIn(entities)?.name, changes)
  }
  const values = [...changes].map(([name, text]) => {
    if (text === null) return [name, null] as const
    if (text === '' || Number.isNaN(Number(text))) throw new UserError(`${name}: write a number`)
    return [name, Number(text)] as const
  })
  const deleted = values.filter(([, value]) => value === null).map(([name]) => name)
  const present = deleted.length === 0 ? [] : await listQuotas(client)
  const unset = deleted.find(
    (name) => !present.some((one) => one.name === name && isOf(entities, one)),
  )
  if (unset !== undefined) throw new UserError(`${unset} is not set, so it cannot be deleted`)
  const named = parts.flatMap(({ type, key }) =>
    entities.filter((each) => each.type === type).map(({ name }) => [key, name || null]),
  )
  await alterQuotas(client, Object.fromEntries(named), new Map(values))
}
