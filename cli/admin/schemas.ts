/** `samsa schemas`: the subjects of any registry with Confluent's API. */
import pc from 'picocolors'
import {
  type ChangedLine,
  changedLines,
  schemaLines,
} from '../../runtime/client/registry/changes.ts'
import { missingImport, plainReason } from '../../runtime/client/registry/messages.ts'
import { qualified } from '../../runtime/client/registry/parsed.ts'
import {
  type ClientReference,
  type RegistryClient,
  RegistryClientError,
  type SchemaText,
  type SubjectVersion,
  unlessMissing,
  type VersionOrLatest,
} from '../../runtime/client/registry/registry.ts'
import { readSchemaFile, SOURCE_BYTES_MAX, sourceIn } from '../../runtime/client/registry/source.ts'
import { isCompatibilityLevel, schemaTypes } from '../../runtime/schema-formats/model/schema.ts'
import { chunksOf } from '../../util/lists.ts'
import { printable } from '../../util/printable.ts'
import { prefixed, UserError } from '../../util/user-error.ts'
import { progress } from '../output/progress.ts'
import { lines, table } from '../output/table.ts'
import { type Confirming, confirm } from './confirm.ts'
import { namedRegistry, registryOfBrokers } from './find-registry.ts'
import { chosen, closest, rejectMisspelt } from './names.ts'
import { rejectIgnoredBrokers } from './registry-access.ts'
import { announcedTarget, type CommonOptions, printResult, withClientOf } from './with-client.ts'

type SourceOptions = CommonOptions & { type?: string; reference?: string[] }

const NO_SUBJECT = 40401
const REQUESTS_AT_ONCE = 8
const LINES_AROUND = 3
const kind = {
  what: 'subject',
  command: 'samsa schemas',
  verbs: ['list', 'show', 'register', 'check', 'diff', 'compatibility', 'delete'],
}

/** Not every registry supports contexts. */
async function allSubjects(registry: RegistryClient): Promise<string[]> {
  const inContexts = await registry.subjects({ subjectPrefix: ':*:' })
  return (inContexts.length > 0 ? inContexts : await registry.subjects()).sort()
}

/** @param subject - if it does not exist, the error suggests another one */
async function withRegistry(
  options: CommonOptions,
  subject: string | undefined,
  work: (registry: RegistryClient) => Promise<void>,
): Promise<void> {
  const target = await announcedTarget(options)
  rejectIgnoredBrokers(target)
  const registry = (await namedRegistry(target)) ?? (await withClientOf(target, registryOfBrokers))
  try {
    await work(registry)
  } catch (why) {
    if (subject && why instanceof RegistryClientError && why.errorCode === NO_SUBJECT) {
      chosen([subject], await allSubjects(registry), kind)
    }
    throw why
  }
}

async function fetchEach<T, R>(items: readonly T[], ask: (item: T) => Promise<R | undefined>) {
  const found: R[] = []
  const shown = progress('read', 'schema')
  try {
    for (const portion of chunksOf(items, REQUESTS_AT_ONCE)) {
      const some = await Promise.all(portion.map(ask))
      shown.add(some.length)
      for (const each of some) if (each !== undefined) found.push(each)
    }
    return found
  } finally {
    shown.end()
  }
}

const referenceText = ({ name, subject, version }: ClientReference): string =>
  `${name}=${subject}:${version}`

async function list(registry: RegistryClient, options: CommonOptions): Promise<void> {
  const global = await registry.level()
  const rows = await fetchEach(await allSubjects(registry), async (subject) => {
    const latest = await unlessMissing(registry.version(subject, 'latest'))
    if (latest === undefined) return undefined
    const { schemaType, version, id } = latest
    const compatibility = (await registry.level(subject)) ?? global ?? null
    return { subject, schemaType, version, id, compatibility }
  })
  printResult(options, rows, () =>
    rows.length === 0
      ? 'no subjects; samsa schemas register adds one'
      : table(['SUBJECT', 'TYPE', 'LATEST', 'ID', 'COMPATIBILITY'], rows.map(Object.values)),
  )
}

async function describe(registry: RegistryClient, subject: string) {
  const numbers = await registry.versions(subject)
  const versions = await fetchEach(numbers, (each) =>
    unlessMissing(registry.version(subject, each)),
  )
  const compatibility = (await registry.level(subject)) ?? (await registry.level()) ?? null
  return { subject, compatibility, versions }
}

function description({ subject, compatibility, versions }: Awaited<ReturnType<typeof describe>>) {
  const rows = versions.map(({ version, id, schemaType, references }) => [
    ...[version, id, schemaType],
    references.map(referenceText).join(' ') || null,
  ])
  return [
    lines([`${subject}, compatibility ${compatibility}`]),
    table(['VERSION', 'ID', 'TYPE', 'REFERENCES'], rows),
    ...versions.slice(-1).map((latest) => lines(schemaLines(latest))),
  ].join('\n\n')
}

export const subjects = (names: string[], options: CommonOptions): Promise<void> =>
  withRegistry(options, undefined, async (registry) => {
    if (names.length === 0) return list(registry, options)
    const found = chosen(names, await allSubjects(registry), kind)
    const all = await fetchEach(found, (subject) => describe(registry, subject))
    printResult(options, all, () => all.map(description).join('\n\n'))
  })

export async function printSchema(
  subject: string | undefined,
  version: VersionOrLatest | undefined,
  options: CommonOptions & { id?: string },
): Promise<void> {
  const { id } = options
  if ((subject === undefined) === (id === undefined) || !/^\d+$/.test(id ?? '0')) {
    throw new UserError('give either a subject, or --id with a number')
  }
  await withRegistry(options, subject, async (registry) => {
    const found = await (subject === undefined
      ? registry.byId(Number(id))
      : registry.version(subject, version ?? 'latest'))
    const text = schemaLines(found)
    printResult(options, found, () => (process.stdout.isTTY ? lines(text) : text.join('\n')))
  })
}

async function standardInput(): Promise<Buffer> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of process.stdin) {
    bytes += chunk.length
    if (bytes > SOURCE_BYTES_MAX) throw new UserError('it is too large for a schema')
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

async function schemaIn(
  registry: RegistryClient,
  { subject: parent, file }: { subject: string; file: string },
  { type, reference = [] }: SourceOptions,
): Promise<SchemaText> {
  const references: ClientReference[] = []
  for (const text of reference) {
    const [, given, subject = '', number] =
      /^(?:([^=]+)=)?(.*?)(?::(\d+|latest))?$/s.exec(text) ?? []
    if (subject === '') throw new UserError(`--reference ${text}: write name=subject`)
    const wanted = number === undefined || number === 'latest' ? 'latest' : Number(number)
    const { version } = await registry.version(qualified(subject, parent), wanted).catch((why) => {
      throw prefixed(`--reference ${text}`, why)
    })
    references.push({ name: given ?? subject, subject, version })
  }
  const schemaType = schemaTypes.find((each) => each === type?.toUpperCase())
  try {
    const source =
      file === '-' ? sourceIn(await standardInput(), schemaType) : readSchemaFile(file, schemaType)
    return { ...source, references }
  } catch (why) {
    throw prefixed(file === '-' ? 'standard input' : file, why)
  }
}

/** @returns advice on how to add a missing reference, if there is one */
async function referenceAdvice(registry: RegistryClient, subject: string, message: string) {
  const name = missingImport(message)
  if (name === undefined) return undefined
  const latest = await unlessMissing(registry.version(subject, 'latest'))
  const used = latest?.references.find((each) => each.name === name)
  return used === undefined
    ? `register ${name} under a SUBJECT of its own, and add --reference ${name}=SUBJECT`
    : `the latest version has --reference ${referenceText(used)}`
}

async function rejectWithAdvice(
  registry: RegistryClient,
  subject: string,
  why: unknown,
): Promise<never> {
  if (!(why instanceof RegistryClientError)) throw why
  const advice = await referenceAdvice(registry, subject, why.message)
  throw advice === undefined ? why : new UserError(`${why.message}; ${advice}`, { cause: why })
}

export const registerFile = (
  subject: string,
  file: string,
  options: SourceOptions & { normalize?: boolean },
): Promise<void> =>
  withRegistry(options, undefined, async (registry) => {
    const schema = await schemaIn(registry, { subject, file }, options)
    const query = { normalize: options.normalize === true }
    const reject = (why: unknown) => rejectWithAdvice(registry, subject, why)
    const known = await unlessMissing(registry.find(subject, schema, query)).catch(reject)
    if (known === undefined) await registry.register(subject, schema, query).catch(reject)
    const { version, id, schemaType } = known ?? (await registry.find(subject, schema, query))
    const text =
      known === undefined
        ? `registered version ${version} of ${subject}: ${schemaType}, id ${id}`
        : `${subject} has this schema already, as version ${version} with id ${id}`
    printResult(options, { subject, version, id, schemaType, isNew: known === undefined }, () =>
      lines([text]),
    )
  })

export const checkFile = (
  subject: string,
  file: string,
  options: SourceOptions & { against?: VersionOrLatest; new?: boolean },
): Promise<void> =>
  withRegistry(options, subject, async (registry) => {
    const schema = await schemaIn(registry, { subject, file }, options)
    const isNew = (await unlessMissing(registry.versions(subject))) === undefined
    // To the registry, a misspelt subject is compatible with everything.
    if (isNew && !options.new) {
      const similar = closest(subject, await allSubjects(registry))
      const hint = similar === undefined ? '' : `; did you mean ${similar}?`
      throw new UserError(`subject ${subject} does not exist (add --new if it is new)${hint}`)
    }
    const result = await registry.check(subject, schema, options.against)
    if (!result.isCompatible) process.exitCode = 1
    const advice = await referenceAdvice(registry, subject, result.messages.join())
    const head = `the schema is ${result.isCompatible ? '' : 'not '}compatible with ${subject}`
    printResult(options, { subject, ...result, isNew }, () =>
      lines([
        isNew ? `${head}, which has no versions yet` : head,
        ...result.messages.map((message) => `  ${plainReason(message)}`),
        ...(advice === undefined ? [] : [advice]),
      ]),
    )
  })

/** Long runs of unchanged lines become one line of dots. */
function shownChanges(all: readonly ChangedLine[]): string[] {
  const isShown = (index: number) =>
    all
      .slice(Math.max(0, index - LINES_AROUND), index + LINES_AROUND + 1)
      .some((change) => change.kind !== 'same')
  return all.flatMap(({ kind, text }, index) => {
    if (kind === 'added') return pc.green(`+ ${printable(text)}`)
    if (kind === 'removed') return pc.red(`- ${printable(text)}`)
    if (isShown(index)) return `  ${printable(text)}`
    return index === 0 || isShown(index - 1) ? pc.dim('  ...') : []
  })
}

const comparedLines = (version: SubjectVersion): string[] => [
  ...version.references.map((reference) => `reference ${referenceText(reference)}`),
  ...schemaLines(version),
]

export const diff = (
  subject: string,
  { from, to = 'latest' }: { from: VersionOrLatest | undefined; to: VersionOrLatest | undefined },
  options: CommonOptions,
): Promise<void> =>
  withRegistry(options, subject, async (registry) => {
    const newer = await registry.version(subject, to)
    const earlier = from ?? (await registry.versions(subject)).findLast((n) => n < newer.version)
    if (earlier === undefined) throw new UserError(`${subject} has only one version`)
    const older = await registry.version(subject, earlier)
    const all = changedLines(comparedLines(older), comparedLines(newer))
    const head = `${printable(subject)}, version ${older.version} to ${newer.version}`
    printResult(options, { subject, from: older.version, to: newer.version, changes: all }, () =>
      all.every(({ kind }) => kind === 'same')
        ? `${head}: the schema is the same`
        : [head, ...shownChanges(all)].join('\n'),
    )
  })

export async function compatibility(
  subject: string | undefined,
  level: string | undefined,
  options: CommonOptions & { global?: string; delete?: boolean; new?: boolean },
): Promise<void> {
  if (subject !== undefined && options.global !== undefined) {
    throw new UserError('give either a subject or --global')
  }
  if (options.delete && (subject === undefined || level !== undefined)) {
    throw new UserError('--delete takes a subject, and no level')
  }
  if (level === undefined && isCompatibilityLevel(subject?.toUpperCase())) {
    throw new UserError(`name a subject before ${subject}, or write --global ${subject}`)
  }
  await withRegistry(options, undefined, async (registry) => {
    const wanted = (level ?? options.global)?.toUpperCase()
    if (subject !== undefined && !options.new && !options.delete)
      rejectMisspelt(subject, await allSubjects(registry), 'subject')
    if (wanted !== undefined) await registry.setLevel(subject, wanted)
    if (options.delete) await unlessMissing(registry.deleteConfig(subject))
    const own = await registry.level(subject)
    const found = own ?? (await registry.level())
    const text = `${subject ?? 'the registry'}: ${found}${own ? '' : ', as the whole registry'}`
    const document = { subject: subject ?? null, compatibility: found, isOwn: own !== undefined }
    printResult(options, document, () => lines([text]))
  })
}

/** The registry deletes permanently only what is soft-deleted already. */
async function removeForever(
  registry: RegistryClient,
  subject: string,
  version: VersionOrLatest | undefined,
  options: Confirming,
) {
  // After the first step, `latest` would be another version.
  const number = version && (await registry.version(subject, version, version !== 'latest')).version
  const which = `${number ? `version ${number}` : 'all versions'} of ${printable(subject)}`
  await confirm(options, `Records may no longer be decodable.\nDelete ${which} permanently?`)
  await unlessMissing(registry.delete(subject, number))
  return registry.delete(subject, number, true)
}

export const removeSubject = (
  subject: string,
  version: VersionOrLatest | undefined,
  options: CommonOptions & Confirming & { permanent?: boolean },
): Promise<void> =>
  withRegistry(options, subject, async (registry) => {
    const { permanent = false } = options
    const versions = await (permanent
      ? removeForever(registry, subject, version, options)
      : registry.delete(subject, version))
    const which = `version${versions.length === 1 ? '' : 's'} ${versions.join(', ')}`
    printResult(options, { subject, versions, permanent }, () =>
      lines([`deleted ${which} of ${subject}${permanent ? ' permanently' : ''}`]),
    )
  })
