/** `samsa configs`: shows, sets and deletes configurations of topics, brokers and groups. */
import { brokerConfigDefinition, overriddenBy } from '../../actors/config/definitions.ts'
import { isThrottle } from '../../actors/config/describe.ts'
import type { Client } from '../../runtime/client/client.ts'
import {
  alterConfigs,
  type ConfigEntry,
  type ConfigTarget,
  describeConfigs,
} from '../../runtime/client/configs.ts'
import { nearestName } from '../../util/edit-distance.ts'
import { UserError } from '../../util/user-error.ts'
import { pairsOf } from '../arguments/pairs.ts'
import { lines, table } from '../output/table.ts'
import { type Confirming, confirmTopics } from './confirm.ts'
import { closest } from './names.ts'
import { type CommonOptions, printResult, warn, withClient } from './with-client.ts'

type ConfigsOptions = CommonOptions &
  Confirming & {
    all?: boolean
    delete?: string[]
  }

/** Null deletes a configuration. */
type Changes = Map<string, string | null>

/** A name that differs from a known one in so few letters belongs to no plugin. */
const MISSPELT_MAX = 2

const types = ['topic', 'broker', 'group'] as const

function resourceOf(type: string, name: string | undefined): ConfigTarget {
  const found = types.find((each) => each === type || `${each}s` === type)
  if (found === undefined) {
    throw new UserError(`${type}: write topic, broker or group, such as samsa configs topic orders`)
  }
  if (name === undefined && found !== 'broker') throw new UserError(`which ${found}? add its name`)
  if (found === 'broker' && name !== undefined && !/^\d+$/.test(name)) {
    throw new UserError(`${name} is not a broker id; samsa nodes lists them`)
  }
  return { type: found, name: name ?? '' }
}

/** Only the broker itself can describe its configuration. */
async function checkBroker(client: Client, { type, name }: ConfigTarget): Promise<void> {
  if (type !== 'broker' || name === '') return
  const { brokers } = await client.metadata([])
  if (brokers.some(({ nodeId }) => nodeId === Number(name))) return
  throw new UserError(`broker ${name} is not running; samsa nodes lists the brokers`)
}

const isAllBrokers = ({ type, name }: ConfigTarget): boolean => type === 'broker' && name === ''

/** The cluster-wide configuration has no defaults; each broker has its own. */
const withDefaults = ({ type, name }: ConfigTarget): string =>
  `samsa configs ${type} ${name || 'ID'} --all`

function unknown(name: string, configs: readonly ConfigEntry[], resource: ConfigTarget): string {
  const similar = closest(
    name,
    configs.map((each) => each.name),
  )
  const hint =
    similar === undefined ? `${withDefaults(resource)} lists them` : `did you mean ${similar}?`
  return `${name}: there is no such configuration; ${hint}`
}

async function knownTo(client: Client, resource: ConfigTarget): Promise<ConfigEntry[]> {
  const own = await describeConfigs(client, resource)
  const [broker] = isAllBrokers(resource) ? (await client.metadata([])).brokers : []
  if (broker === undefined) return own
  const ofOne = await describeConfigs(client, { type: 'broker', name: String(broker.nodeId) })
  return [...own, ...ofOne]
}

/** Brokers accept unknown names in deletions and in broker configs, which a plugin might read. */
async function checkNames(client: Client, resource: ConfigTarget, changes: Changes): Promise<void> {
  const unchecked = [...changes].filter(
    ([name, value]) =>
      (value === null || resource.type === 'broker') && !name.startsWith('listener.name.'),
  )
  if (unchecked.length === 0) return
  const known = await knownTo(client, resource)
  for (const [name, value] of unchecked) {
    if (known.some((each) => each.name === name)) continue
    if (resource.type === 'broker' && isThrottle(name)) continue
    const isMisspelt =
      nearestName(
        name,
        known.map((each) => each.name),
        MISSPELT_MAX,
      ) !== undefined
    if (value === null || isMisspelt) throw new UserError(unknown(name, known, resource))
    warn(unknown(name, known, resource))
  }
}

/** Without a policy of its own, a topic has that of the brokers, which deletes by default. */
async function confirmRetention(
  { type, name }: ConfigTarget,
  changes: Changes,
  options: Confirming,
) {
  const policy = changes.get('cleanup.policy')
  if (type !== 'topic' || !(policy === null || policy?.includes('delete'))) return
  const change = { verb: 'Let retention delete from', isByPattern: false, advice: 'add --yes' }
  await confirmTopics(options, { ...change, topics: [name] })
}

/** @throws UserError if they contradict each other */
function changesOf(settings: readonly string[], options: ConfigsOptions): Changes {
  const form = 'name=value, such as retention.ms=86400000'
  const changes = new Map<string, string | null>(pairsOf(settings, { form }))
  for (const name of options.delete ?? []) {
    if (typeof changes.get(name) === 'string') {
      throw new UserError(`${name}: set it or delete it, not both`)
    }
    changes.set(name, null)
  }
  if (changes.size > 0 && options.all) {
    throw new UserError('--all is for showing configurations; leave it out to change them')
  }
  return changes
}

const isDefault = ({ source }: ConfigEntry): boolean => source === 'DEFAULT_CONFIG'

function listed(configs: readonly ConfigEntry[], resource: ConfigTarget): string {
  if (configs.length === 0) {
    return lines([`nothing is configured; ${withDefaults(resource)} shows the defaults`])
  }
  return table(
    ['NAME', 'VALUE', 'SOURCE'],
    configs.map(({ name, value, source }) => [name, value === '' ? '""' : value, source]),
  )
}

/** @param settings - names to show, or `name=value` to set */
export const configs = (
  [type, name, ...settings]: [type: string, name: string | undefined, ...settings: string[]],
  options: ConfigsOptions,
): Promise<void> =>
  withClient(options, async (client) => {
    const isSetting = (text: string | undefined) => text?.includes('=') ?? false
    // The name may be left out for the defaults of all brokers.
    const resource = resourceOf(type, isSetting(name) ? undefined : name)
    const texts = isSetting(name) && name !== undefined ? [name, ...settings] : settings
    await checkBroker(client, resource)
    const changes = changesOf(texts.filter(isSetting), options)
    const names = texts.filter((text) => !isSetting(text))
    if (changes.size > 0) {
      if (names.length > 0) throw new UserError(`${names[0]}: write name=value to set it`)
      await checkNames(client, resource, changes)
      await confirmRetention(resource, changes, options)
      await alterConfigs(client, resource, changes)
      const isSecret = (key: string) =>
        brokerConfigDefinition(overriddenBy(key) ?? key)?.type === 'password'
      for (const [key, value] of changes) if (value && isSecret(key)) changes.set(key, '[hidden]')
      const messages = [...changes].map(([key, value]) =>
        value === null ? `deleted ${key}` : `set ${key}=${value}`,
      )
      return printResult(options, Object.fromEntries(changes), () => lines(messages))
    }
    if (options.all && isAllBrokers(resource)) {
      throw new UserError(`--all needs the id of a broker, as in ${withDefaults(resource)}`)
    }
    const all = await describeConfigs(client, resource)
    if (names.length > 0) {
      const found = names.map((name) => {
        const config = all.find((each) => each.name === name)
        if (config === undefined) throw new UserError(unknown(name, all, resource))
        return config
      })
      const values = found.map(({ value }) => value ?? '')
      // A script gets the exact value.
      return printResult(options, found, () =>
        process.stdout.isTTY ? lines(values) : values.join('\n'),
      )
    }
    const shown = options.all ? all : all.filter((each) => !isDefault(each))
    printResult(options, shown, () => listed(shown, resource))
  })
