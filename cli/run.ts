/**
 * `samsa run -- COMMAND`: runs a command with its own cluster, whose addresses are in the environment.
 * Standard output belongs to the command.
 */

import { constants } from 'node:os'
import { fieldsOf, topicsOf } from '../runtime/observe/decode/subjects.ts'
import { type Child, type Ended, startChild } from '../runtime/system/child/child.ts'
import { signals } from '../runtime/system/signals.ts'
import { startObservedCluster } from '../testkit/cluster/cluster.ts'
import { kitOfCluster, lifeOf } from '../testkit/cluster/running.ts'
import type { Cluster } from '../testkit/cluster/type.ts'
import { environmentOf } from '../testkit/environment/environment.ts'
import { printable } from '../util/printable.ts'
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

/** Later requests are not slowed down. */
const REQUESTS_WATCHED = 1_000

/**
 * A test that is written for a single broker may send everything to the first address.
 *
 * @returns a function that gives advice if a client has done so
 */
function watchingMisdirected(cluster: Cluster): () => string | undefined {
  const kit = kitOfCluster(cluster)
  const { watch, image } = kit
  let [advice, left]: [string | undefined, number] = [undefined, REQUESTS_WATCHED]
  function leadsNothingOf(name: string, node: number): boolean {
    const topic = image()?.topicByName(name)
    const leaders = Array.from(
      { length: topic?.partitionCount() ?? 0 },
      (_, at) => topic?.partition(at)?.leader,
    )
    return topic !== undefined && !leaders.includes(node)
  }
  kit.watch = (call, node) => {
    const { name } = call.handler.api
    if (/^(Produce|Fetch|ListOffsets)$/.test(name)) {
      const topics = topicsOf(fieldsOf(call.request), (id) => image()?.topicById(id)?.name)
      const topic = topics.find((each) => leadsNothingOf(each, node))
      advice ??=
        topic &&
        `the client ${call.caller.clientId} has sent a ${name} for ${topic} to broker ${node}, which does not lead it; if it expects a single broker, add --brokers 1`
      if (--left === 0) kit.watch = watch
    }
    return watch?.(call, node) ?? call
  }
  return () => advice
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
  const adviceOnSize = options.hasDefaultSize ? watchingMisdirected(cluster) : undefined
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
  const hasFailed = outcome.signal === null && outcome.code !== 0
  const advice = hasFailed && adviceOnSize?.()
  if (advice) console.error(printable(`samsa: ${advice}`))
  await control?.close()
  await cluster.close().finally(remove)
  if (risks && child) console.error(`\n${risks()}`)
  const { code, signal } = outcome
  process.exitCode = signal === null ? code : 128 + constants.signals[signal]
}
