/** Gives the search of `samsa check` a cluster and the user's programs. */
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { check as checkShape, options } from '../../runtime/config/shape.ts'
import { UserError } from '../../runtime/system/user-error.ts'
import { startObservedCluster } from '../../testkit/cluster/cluster.ts'
import { type ClusterOptions, checkOptions } from '../../testkit/cluster/start-options.ts'
import type { Cluster } from '../../testkit/cluster/type.ts'
import { millisecondsOf } from '../../testkit/common/duration.ts'
import { environmentOf } from '../run/environment.ts'
import type { CheckResult, Programs, Settings } from './common/types.ts'
import { type CheckOptions, checkFields } from './options.ts'
import { parseFault } from './search/plan.ts'
import { findVerdict } from './search/verdict.ts'
import { hasSignals, type Place, runShell, startApplication } from './system/processes.ts'

/** With a repetition that is under way then, a search of a small service ends within 90 s. */
const DEFAULT_TIME = '80s'

/** The cluster's clock jumps, and the application must not be blamed for records that expire. */
function withoutRetention({ topics = {}, config, ...rest }: ClusterOptions): ClusterOptions {
  const kept = Object.entries(topics).map(([name, topic]) => [
    name,
    { ...topic, config: { ...topic.config, 'retention.ms': -1 } },
  ])
  return {
    ...rest,
    topics: Object.fromEntries(kept),
    config: { ...config, 'log.retention.ms': -1 },
  }
}

/** The user's function cannot be ended, but the search need not wait for it. */
const unlessAborted = <T>(work: T, signal?: AbortSignal) =>
  new Promise<Awaited<T>>((resolve, reject) => {
    const abort = () => reject(signal?.reason)
    signal?.addEventListener('abort', abort)
    Promise.resolve(work)
      .then(resolve, reject)
      .finally(() => signal?.removeEventListener('abort', abort))
  })

function programsOf({ command, before, result, signal }: CheckOptions, place: Place): Programs {
  const work = <T>(option: string, given: string | (() => T) | undefined) =>
    given === undefined
      ? undefined
      : async () =>
          typeof given === 'string'
            ? runShell(option, given, place, signal)
            : unlessAborted(given(), signal)
  const printResult = work('--result', result)
  // In `node billing.js`, the second word says more.
  const script = command
    .slice(1)
    .find((word) => /^[^-].*\.(\w?[jt]s|py|rb|jar|java|sh)$/.test(word))
  return {
    name: basename(script ?? command[0] ?? ''),
    start: () => startApplication(command, place),
    hasSignals,
    before: work('--before', before),
    result: printResult && (async () => linesOf(await printResult())),
  }
}

function linesOf(result: unknown): string {
  if (typeof result === 'string') return result
  throw new UserError("result: the function must return one text, such as rows.join('\\n')")
}

const wishesOf = (given: CheckOptions): Settings => ({
  expect: given.expect ?? 'at-least-once',
  identity: [given.identity ?? []].flat(),
  ignore: [given.ignore ?? []].flat(),
  timeMs: Math.min(millisecondsOf(given.time ?? DEFAULT_TIME), 2 ** 31 - 1),
  quietMs: given.quiet === undefined ? undefined : millisecondsOf(given.quiet),
  replay: given.replay,
  signal: given.signal,
  onProgress: given.onProgress ?? (() => {}),
})

type Hooks = {
  onStarted?(cluster: Cluster): void
  /** The cluster is as the last run has left it, and stays until this resolves. */
  onResult?(result: CheckResult, cluster: Cluster): Promise<void>
}

/** @throws UserError if an option is wrong */
export async function runCheck(given: CheckOptions, hooks: Hooks = {}): Promise<CheckResult> {
  const expected = "an object of options, such as { command: ['node', 'billing.js'] }"
  checkShape(options(checkFields(), { expected }), given, 'checkApplication')
  const wishes = wishesOf(given)
  if (wishes.replay !== undefined) parseFault(wishes.replay)
  if (given.cluster?.dataDir !== undefined)
    throw new UserError('cluster.dataDir: a check deletes all topics before each run; leave it out')
  if (given.cwd !== undefined && !existsSync(given.cwd))
    throw new UserError(`cwd: there is no folder ${given.cwd}`)
  const setup = given.setup && (await (await import('../setup/setup.ts')).readSetup(given.setup))
  const wanted = { ...setup, ...given.cluster }
  checkOptions(wanted)
  const settings = { ...withoutRetention(wanted), unmetFaults: 'ignore' } as const
  const cluster = await startObservedCluster(settings, undefined)
  const { env, remove } = await environmentOf(cluster, settings)
  try {
    hooks.onStarted?.(cluster)
    const place = { env: { ...env, ...given.env }, cwd: given.cwd }
    const result = await findVerdict(cluster, programsOf(given, place), wishes)
    await hooks.onResult?.(result, cluster)
    return result
  } finally {
    await cluster.close().finally(remove)
  }
}
