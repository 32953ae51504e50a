/** `kafka-acls`. The formats are those of Kafka's AclCommand. */

import { type Acl, patternTypes, permissionTypes } from '../../actors/metadata/acls.ts'
import { operationCodes } from '../../actors/security/authorizer/authorization.ts'
import {
  createAcls,
  deleteAcls,
  listAcls,
  nameOfCode,
  resourceCodes,
} from '../../runtime/client/acls.ts'
import type { Client } from '../../runtime/client/client.ts'
import { plainLinesOf } from '../../runtime/client/input/lines.ts'
import { errorMessage } from '../../util/error-message.ts'
import { UserError } from '../../util/user-error.ts'
import {
  type AccessEntry,
  aclFlags,
  changesOf,
  filterTypes,
  type PatternChange,
  patternsOf,
  patternTypeOf,
  principalsOf,
  type ResourcePattern,
} from './acl-flags.ts'
import { connected, connectionFlags } from './connect.ts'
import { type Flag, rejectedAlike, type Script, type ScriptCall } from './script.ts'

const flags = {
  ...connectionFlags,
  'command-config': { ...connectionFlags['command-config'], value: '[FILE]' },
  ...aclFlags,
  force: { help: 'remove without asking' },
} satisfies Record<string, Flag>

type Acls = ScriptCall<keyof typeof flags>
type Work = (client: Client) => Promise<void>

/** The name of Java's constant, such as TRANSACTIONAL_ID. */
const constantOf = (codes: Record<string, number>, code: number): string =>
  nameOfCode(codes, code)
    .replace(/\B[A-Z]/g, '_$&')
    .toUpperCase()

function patternText({ resourceType, resourceName, patternType }: ResourcePattern): string {
  const [resource, type] = [
    constantOf(resourceCodes, resourceType),
    constantOf(filterTypes, patternType),
  ]
  return `ResourcePattern(resourceType=${resource}, name=${resourceName}, patternType=${type})`
}

function entryText({ principal, host, operation, permissionType }: AccessEntry): string {
  const [name, type] = [
    constantOf(operationCodes, operation),
    constantOf(permissionTypes, permissionType),
  ]
  return `(principal=${principal}, host=${host}, operation=${name}, permissionType=${type})`
}

const entryLines = (entries: readonly AccessEntry[]): string[] =>
  [...new Set(entries.map((entry) => `\t${entryText(entry)}`))].sort()

/** In a change, Kafka puts a blank before the first entry. */
const changeLines = (entries: readonly AccessEntry[]): string[] =>
  entryLines(entries).map((line, at) => (at === 0 ? ` ${line}` : line))

function add(call: Acls): Work {
  const { literal, prefixed } = patternTypes
  if (![literal, prefixed].some((type) => type === patternTypeOf(call))) {
    throw new UserError('with --add, --resource-pattern-type is literal or prefixed')
  }
  const changes = changesOf(call)
  if (changes.some(({ entries }) => entries.length === 0)) {
    throw new UserError('--add needs --allow-principal or --deny-principal')
  }
  return async (client) => {
    for (const { pattern, entries } of changes) {
      const resource = patternText(pattern)
      const present = new Set((await listAcls(client, pattern)).map(entryText))
      for (const text of entries.map(entryText).filter((each) => present.has(each))) {
        call.print(`Acl (pattern=${resource}, entry=${text}) already exists.`)
      }
      const added = entries
        .filter((entry) => !present.has(entryText(entry)))
        .map((entry) => ({ ...pattern, ...entry }))
      if (added.length === 0) continue
      call.print(`Adding ACLs for resource \`${resource}\`: `, ...changeLines(added), '')
      await createAcls(client, added)
    }
  }
}

function questionOf({ pattern, entries }: PatternChange): string[] {
  const filter = `resource filter \`${patternText(pattern)}\`? (y/n)`
  return entries.length === 0
    ? [`Are you sure you want to delete all ACLs for ${filter}`]
    : ['Are you sure you want to remove ACLs: ', ...changeLines(entries), ` from ${filter}`]
}

async function* responsesOf(call: Acls): AsyncGenerator<string> {
  for await (const lines of plainLinesOf(call.input())) yield* lines.map(String)
}

function remove(call: Acls): Work {
  const changes = changesOf(call)
  const responses = responsesOf(call)
  async function isConfirmed(change: PatternChange): Promise<boolean> {
    call.print(...questionOf(change))
    const response = await responses.next()
    if (response.done)
      throw new UserError('the input has no answer; --force removes without asking')
    return response.value.toLowerCase() === 'y'
  }
  return async (client) => {
    for (const change of changes) {
      if (!call.has('force') && !(await isConfirmed(change))) continue
      const { pattern, entries } = change
      const filters = entries.map((entry) => ({ ...pattern, ...entry }))
      await deleteAcls(client, filters.length === 0 ? [pattern] : filters)
    }
  }
}

function printAcls(call: Acls, acls: readonly Acl[]): void {
  const byResource = [...Map.groupBy(acls, patternText)].sort(([a], [b]) => (a < b ? -1 : 1))
  for (const [resource, entries] of byResource) {
    const lines = [`Current ACLs for resource \`${resource}\`:`, ...entryLines(entries), '']
    for (const line of lines) call.print(line)
  }
}

function list(call: Acls): Work {
  const patterns = patternsOf(call).map(({ pattern }) => pattern)
  const principals = principalsOf(call.all('principal').filter((text) => text !== ''))
  return async (client) => {
    const filters = patterns.length === 0 ? [{}] : patterns
    const acls = (await Promise.all(filters.map((filter) => listAcls(client, filter)))).flat()
    if (principals.length === 0) printAcls(call, acls)
    for (const principal of principals) {
      call.print(`ACLs for principal \`${principal}\``)
      const own = acls.filter((acl) => acl.principal === principal)
      printAcls(call, own)
    }
  }
}

/** Invalid flags fail before the wait for a broker. Other failures also go to standard output. */
const action = (help: string, prepare: (call: Acls) => Work) => ({
  help,
  async run(call: Acls) {
    call.needed('bootstrap-server')
    const hasNoFile = call.text('command-config') === ''
    const options = hasNoFile ? { settings: { properties: new Map(), security: {} } } : {}
    await connected(call, prepare(call), options).catch((why: unknown) => {
      call.print(`Error while executing ACL command: ${errorMessage(why)}`)
      throw why
    })
  },
})

export const script: Script<keyof typeof flags> = {
  actions: {
    '--list': action('print the ACLs of the named resources, or all', list),
    '--add': action('add ACLs', add),
    '--remove': action('remove ACLs; without a principal, all of the named resources', remove),
  },
  flags,
  rejected: rejectedAlike(
    "Kafka's tool has lost it; give the address of a broker, as in --bootstrap-server localhost:9092",
    ...['--authorizer', '--authorizer-properties', '--zk-tls-config-file'],
  ),
  examples: [
    '--bootstrap-server localhost:9092 --add --allow-principal User:shop --producer --topic orders',
    '--bootstrap-server localhost:9092 --list --topic orders --resource-pattern-type match',
    '--bootstrap-server localhost:9092 --remove --topic orders --force',
  ],
}
