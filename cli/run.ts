/**
 * `samsa run -- COMMAND`: runs a command with its own cluster, whose addresses are in the environment.
 * Standard output belongs to the command.
 */
import { constants } from 'node:os'
import { type Child, type Ended, startChild } from '../runtime/system/child/child.ts'
import { signals } from '../runtime/system/signals.ts'
import { startObservedCluster } from '../testkit/cluster/cluster.ts'
import { kitOfCluster, lifeOf } from '../testkit/cluster/running.ts'
import type { Cluster } from '../testkit/cluster/type.ts'
import { environmentOf } from '../testkit/environment/environment.ts'
import { UserError } from '../util/user-error.ts'
import { type ClusterArguments, clusterOptions } from './cluster-arguments.ts'
import { printConsole } from './console-line.ts'
import { startControlServer } from './control-server.ts'
import { inspected } from './inspect/option.ts'
import { launcherEnded } from './launchers.ts'

type RunArguments = ClusterArguments & { check?: boolean; hasDefaultSize?: boolean }

/** @returns a function that reports the risks in the requests since this call */
async function watchingRisks(cluster: Cluster): Promise<() => string> {
  const { watchRisks } = await import('../check/run/risks.ts')
  const kit = kitOfCluster(cluster)
  const { watch, report } = watchRisks(kit.image)
  kit.watch = watch
  return report
}

/** The command needs no token for its control port, so beside an exposed port it gets one on the loopback address. */
async function controlOf(cluster: Cluster, options: RunArguments) {
  const asked = await startControlServer(cluster, options)
  if (asked === undefined) return undefined
  const { generatedToken } = asked
  const own = generatedToken
    ? await startControlServer(cluster, { ...options, control: true })
    : undefined
  return {
    env: {
      SAMSA_CONTROL: (own ?? asked).url,
      ...(generatedToken && { SAMSA_CONTROL_TOKEN: generatedToken }),
    },
    close: () => Promise.all([asked.close(), own?.close()]),
  }
}

/** @throws UserError, or the error that stopped the cluster */
export async function runWithCluster(
  [name, ...args]: string[],
  options: RunArguments,
): Promise<void> {
  if (!name) throw new UserError('name a command, such as samsa run -- npm test')
  let child: Child | undefined
  let requested: NodeJS.Signals | undefined
  const pass = (signal: NodeJS.Signals) => {
    requested = signal
    child?.pass(signal)
  }
  for (const signal of signals) process.on(signal, pass)
  void launcherEnded().then(() => pass('SIGTERM'))

  const read = await clusterOptions(options)
  const hosts = (options.host ?? options.advertisedHost) && (await import('./container/hosts.ts'))
  const given = hosts ? hosts.withHosts(read, options, Boolean(options.console)) : read
  const cluster = await startObservedCluster(given, await inspected(options), {
    startedBy: 'samsa run',
    isControlled: options.control !== undefined,
    hasSetup: options.setup !== undefined,
  })
  void lifeOf(cluster).broken.then(() => pass('SIGTERM'))
  const { env, remove } = await environmentOf(cluster, given)
  printConsole(cluster)
  const risks = options.check ? await watchingRisks(cluster) : undefined
  const control = await controlOf(cluster, options).catch(async (why: unknown) => {
    await cluster.close()
    throw why
  })
  const start =
    process.platform === 'win32'
      ? (await import('../runtime/system/child/windows.ts')).startGuarded
      : startChild
  let outcome: Ended = { code: 0, signal: requested ?? null }
  if (requested === undefined) {
    child = start(name, args, { ...env, ...control?.env })
    outcome = await child.ended
  }
  const hasTopics = (kitOfCluster(cluster).image()?.partitionCount() ?? 0) > 0
  if (outcome.signal === null && outcome.code !== 0 && options.hasDefaultSize && hasTopics)
    given.log?.warn({}, 'the command has failed on 3 brokers; if it expects one, add --brokers 1')
  await control?.close()
  await cluster.close().finally(remove)
  if (risks && child) console.error(`\n${risks()}`)
  const { code, signal } = outcome
  process.exitCode = signal === null ? code : 128 + constants.signals[signal]
}
