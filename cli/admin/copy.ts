/** `samsa copy`: decides what its arguments mean, and reports what was written. */
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../runtime/client/client.ts'
import { type Copying, type CopyReport, shareDone } from '../../runtime/client/copy/report.ts'
import { isRetriableError } from '../../runtime/client/pool.ts'
import { printable } from '../../util/printable.ts'
import { prefixed, UserError } from '../../util/user-error.ts'
import { statusLine } from '../output/progress.ts'
import { lines, plainCounted } from '../output/table.ts'
import { type CopyOptions, checkInto, copyTopics, isPath } from './copy-topics.ts'
import { stopping } from './stopping.ts'
import type { TargetCluster } from './target.ts'
import { asUserError, warn, withAnyBroker } from './with-client.ts'

const onlyForTopics = [
  'source',
  'sourceConfig',
  'sourceSchemaRegistry',
  'from',
  'to',
  'partition',
  'group',
] as const
const flagOf = (name: string): string =>
  `--${name.replace(/[A-Z]/g, (big) => `-${big.toLowerCase()}`)}`

/** @throws UserError for arguments that contradict each other */
function checkFiles(paths: readonly string[], options: CopyOptions): void {
  const { into } = options
  const topic = paths.find((each) => !isPath(each))
  if (topic !== undefined)
    throw new UserError(
      `${topic} is a topic, but other sources are files; run a command for each kind`,
    )
  const other = onlyForTopics.find((name) => options[name] !== undefined)
  if (other !== undefined)
    throw new UserError(
      `${flagOf(other)} is for topics that are read, but ${paths[0]} is a file; leave it out`,
    )
  if (into !== undefined && isPath(into))
    throw new UserError('both ends are files; one of them must be a topic')
  const missing = paths.find((path) => !existsSync(path))
  if (missing !== undefined) throw new UserError(`${missing}: no such file or directory`)
  const stream = paths.find((path) => !statSync(path).isFile() && !statSync(path).isDirectory())
  if (stream !== undefined)
    throw new UserError(
      `${stream} is no regular file, so it cannot be checked before the first write; save it, or use samsa produce --from-json`,
    )
}

/** @returns undefined for a file of records */
function setupFileOf(path: string): string | undefined {
  if (!statSync(path).isDirectory()) return /\.ya?ml$/i.test(path) ? path : undefined
  const file = join(path, 'setup.yaml')
  if (existsSync(file)) return file
  throw new UserError(`${path} has no setup.yaml, so it is no complete copy; name its .jsonl files`)
}

async function copyFiles(
  copying: Copying,
  paths: string[],
  options: CopyOptions,
  client: Client,
  target: TargetCluster,
) {
  const { copyFromFiles } = await import('../../runtime/client/copy/from-file.ts')
  const { registryIfAny } = await import('./find-registry.ts')
  const { into, raw, newTimestamps = false } = options
  const setups = paths.flatMap((path) => setupFileOf(path) ?? [])
  const [setup] = setups
  if (setup !== undefined && (paths.length > 1 || into !== undefined)) {
    throw new UserError(`${setup} names its own topics; copy it alone, and without --into`)
  }
  await checkInto(client, options)
  const registry = async () => (raw ? undefined : registryIfAny(target, client))
  const { files, addSchemas } =
    setup === undefined
      ? { files: paths.map((path) => ({ path, into })), addSchemas: undefined }
      : await (await import('./copy-setup.ts')).contentOfSetup(
          setup,
          copying,
          raw ? undefined : registry,
        )
  const where = options.where && (await import('./where.ts')).whereWithWarnings(options.where)
  await copyFromFiles(
    { ...copying, client, registry, addSchemas, where, newTimestamps, isStopped: stopping() },
    files,
  )
}

function reportLines(
  { topics, schemas, groups }: CopyReport,
  { dryRun: isDryRun, group }: CopyOptions,
  isComplete: boolean,
): string[] {
  const [copied, created, added] = isDryRun
    ? ['would copy', 'would create', 'would add']
    : ['copied', 'created', 'added']
  const skips =
    group === undefined
      ? ''
      : `, which later runs with the group ${group} skip; samsa groups reset moves it back`
  const ofTopics = topics.flatMap(({ from, into, isCreated, records, leftOut, next, notes }) => {
    const places = Object.entries(next).map(
      ([partition, offset]) => `${offset} in partition ${partition}`,
    )
    return [
      ...(isCreated ? [`${created} ${into}`] : []),
      ...(isComplete || records > 0
        ? [`${copied} ${plainCounted(records, 'record')} from ${from} to ${into}`]
        : []),
      ...(isComplete || records === 0 || places.length === 0
        ? []
        : [`  the rest begins at the offsets ${places.join(', ')}`]),
      ...(leftOut > 0
        ? [
            `  the filters ${isDryRun ? 'would leave' : 'left'} out ${plainCounted(leftOut, 'record')}${skips}`,
          ]
        : []),
      ...(records > 0 || isCreated ? notes.map((note) => `  ${note}`) : []),
    ]
  })
  return [
    ...schemas.map(({ subject, version }) => `${added} version ${version} of ${subject}`),
    ...ofTopics,
    ...(groups.length > 0 ? [`${copied} the offsets of ${groups.join(', ')}`] : []),
  ]
}

export async function runCopy(sources: string[], options: CopyOptions): Promise<void> {
  const { dryRun: isDryRun = false, json } = options
  const hasFiles = sources.some(isPath)
  if (hasFiles) checkFiles(sources, options)
  const report: CopyReport = { topics: [], schemas: [], groups: [] }
  const written = () => report.topics.reduce((sum, { records }) => sum + records, 0)
  const status = statusLine(process.stderr)
  let shownAtMs = performance.now() + 800
  function onProgress(): void {
    if (json || performance.now() < shownAtMs + 200) return
    shownAtMs = performance.now()
    status.show(
      `${plainCounted(written(), 'record')} ${isDryRun ? 'read' : 'copied'}`,
      shareDone(report),
    )
  }
  const copying = { report, isDryRun, onProgress }
  let isComplete = false
  try {
    if (hasFiles)
      await withAnyBroker(options, (client, _, target) =>
        copyFiles(copying, sources, options, client, target),
      )
    else await copyTopics(copying, sources, options)
    // A signal has set the exit code.
    isComplete = !process.exitCode
    if (!isComplete) warn('the copy was stopped, and is incomplete')
  } catch (why) {
    if (isDryRun) throw why
    const done =
      written() === 0
        ? 'no record was written'
        : `stopped after ${plainCounted(written(), 'record')}`
    // Without a response, the broker may have stored the last batches.
    const isUnsure = report.topics.length > 0 && isRetriableError(Object(why).cause)
    throw prefixed(
      isUnsure ? `${done}, apart from those that had no response` : done,
      asUserError(why),
    )
  } finally {
    status.end()
    const text = lines(reportLines(report, options, isComplete))
    if (json) console.log(printable(JSON.stringify({ dryRun: isDryRun, isComplete, ...report })))
    else if (text !== '') console.log(text)
  }
}
