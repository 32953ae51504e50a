/**
 * `samsa node FILE.properties`: runs one node in this process, which reaches the others over NATS or
 * TCP. It prints a line that starts with `ready` once it serves.
 */

import pc from 'picocolors'
import type { RunningConsole } from '../console/console.ts'
import { nodeConfigOf } from '../runtime/config/node-file.ts'
import type { NodeConfig } from '../runtime/config/types.ts'
import { startNode } from '../runtime/node/node.ts'
import type { NodeParts } from '../runtime/observe/sources/node-parts.ts'
import { checkFormatted } from '../runtime/storage/format/check-formatted.ts'
import { formatOnce } from '../runtime/storage/format/first-start.ts'
import { textFor } from '../runtime/system/journal.ts'
import { type LogLevel, streamLogger } from '../runtime/system/logging.ts'
import { UserError } from '../util/user-error.ts'
import { pairsOf } from './arguments/pairs.ts'
import type { PasswordHooks } from './container/stored-users.ts'
import { warnOfExpiry } from './expiry-warning.ts'
import { type InspectArguments, inspected } from './inspect/option.ts'
import { formatOfLog } from './log-format.ts'
import { untilLeaderResponds, warnWithoutLeader, watchLostLog } from './no-leader.ts'
import { isStopRequested, untilStopped } from './until-stopped.ts'

export type NodeArguments = InspectArguments & {
  override?: string[]
  logLevel: LogLevel
  json?: boolean
  formatWith?: string[]
  fromEnv?: boolean
  validate?: boolean
  connect?: boolean
  clusterId?: string
}

/** @throws UserError, or the error that ended the node */
export async function runNodeCommand(
  file: string | undefined,
  options: NodeArguments,
): Promise<void> {
  if (file === undefined) throw new UserError('name a property file, or give --from-env')
  if (options.connect && !options.validate) throw new UserError('--connect needs --validate')
  if (options.clusterId !== undefined && !options.connect)
    throw new UserError(
      '--cluster-id needs --validate --connect; samsa format sets the id of a cluster',
    )
  const usage = { option: '--override', form: 'key=value, such as num.partitions=6' }
  const overrides = pairsOf(options.override ?? [], usage)
  await runNode(nodeConfigOf(file, Object.fromEntries(overrides)), options)
}

/** The node's systemd unit treats a line without a priority as an error. */
const print = (line: string) => console.log(textFor(process.stdout, 'info', line))

type Hooks = PasswordHooks & {
  /** Stops the node cleanly. */
  outdated?: Promise<unknown> | undefined
  onReady?(): void
}

/** @throws UserError, or the error that stopped the node */
export async function runNode(
  config: NodeConfig,
  options: NodeArguments,
  hooks: Hooks = {},
): Promise<void> {
  const log = streamLogger(process.stderr, {
    level: options.logLevel,
    fields: { node: config.nodeId },
    ...formatOfLog(options),
  })
  if (options.formatWith !== undefined) await formatOnce(config, options.formatWith)
  for (const warning of config.warnings) log.warn({}, warning)
  if (options.connect)
    return (await import('./validate/validate.ts')).validateWithNats(config, options, log)
  if (options.validate) return (await import('./validate/validate.ts')).validate(config, options)
  checkFormatted(config)
  const endWithoutLog = watchLostLog(config, log)
  const { promise: lacksLog, resolve: fail } = Promise.withResolvers<Error>()
  const hasConsole = config.config.list('console.listeners').length > 0
  const { openNodeConsole } = hasConsole ? await import('./node-console.ts') : {}
  const hasRegistry = config.config.list('schema.registry.listeners').length > 0
  const registry = hasRegistry ? (await import('./node-registry.ts')).nodeRegistry(log) : undefined
  const inspect = await inspected(options)
  const started: NodeParts[] = []
  let leaderHasResponded = async () => {}
  const opening = Promise.withResolvers<Promise<RunningConsole> | undefined>()
  function observe(parts: NodeParts): void {
    inspect?.(parts)
    hooks.observe?.(parts)
    started.push(parts)
    warnWithoutLeader(parts, log)
    endWithoutLog?.(parts, fail)
    leaderHasResponded = () => untilLeaderResponds(parts)
    registry?.observe(parts)
    opening.resolve(openNodeConsole?.(parts, log, () => registry?.running()))
  }
  const [running, nodeConsole] = await Promise.all([
    startNode({ node: config, log, observe, checkPassword: hooks.checkPassword }),
    opening.promise,
  ])
  const stopped = untilStopped({
    stop() {
      registry?.close()
      return running.stop()
    },
    failed: Promise.race([running.failed, lacksLog, ...(registry ? [registry.failed] : [])]),
    outdated: hooks.outdated,
    onStopping: () => print(pc.dim(`stopping node ${running.nodeId}`)),
  })
  const ready = running.ready().then(async () => {
    await leaderHasResponded()
    const registryUrls = await registry?.open(running)
    if (process.env['SAMSA_CONTAINER']) {
      const { serveHealth } = await import('./container/health-server.ts')
      serveHealth(() => started)
    }
    // Scripts wait for the next line, and would use a node that is stopping.
    if (isStopRequested()) return
    const where = running.listeners.map(({ name, host, port }) => `${name}://${host}:${port}`)
    if (registryUrls) where.push(`schema.registry.url=${registryUrls.join()}`)
    if (nodeConsole) where.push(`console=${nodeConsole.urls.join()}`)
    print(`ready  node=${running.nodeId} pid=${process.pid} ${where.join(' ')}`.trimEnd())
    if (process.env['SAMSA_CONTAINER'] && options.fromEnv) {
      const { startedLine } = await import('./container/started-line.ts')
      for (const parts of started) console.log(startedLine(parts))
    }
    for (const parts of started) warnOfExpiry(parts, log)
    hooks.onReady?.()
  })
  ready.catch(() => {
    // `failed` reports the error, or the start was interrupted by a stop.
  })
  await stopped
  // The node may run again in this process, and then needs the port.
  nodeConsole?.close()
}
