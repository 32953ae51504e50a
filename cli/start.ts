/**
 * `samsa start`: runs a whole cluster in this process, connected in memory, with real listeners and
 * real disks. It prints a line that starts with `ready` once clients can use it.
 */

import { resolve } from 'node:path'
import pc from 'picocolors'
import { backgroundClock } from '../runtime/system/clock.ts'
import { nodeDisk } from '../runtime/system/disk/node-disk.ts'
import { startObservedCluster } from '../testkit/cluster/cluster.ts'
import type { ClusterOptions } from '../testkit/cluster/options.ts'
import { kitOfCluster, lifeOf, usersOf } from '../testkit/cluster/running.ts'
import type { Cluster } from '../testkit/cluster/type.ts'
import type { ControlServer } from '../testkit/control-port/server.ts'
import { holdingProcess } from '../testkit/controls/process.ts'
import { described, describedIn } from '../testkit/data-directory/data-directory.ts'
import type { ClientFiles } from '../testkit/environment/client-files.ts'
import { ADMIN_PASSWORD } from '../testkit/security/access.ts'
import { privateFiles } from '../testkit/security/private-files.ts'
import { printable } from '../util/printable.ts'
import { type ClusterArguments, clusterOptions } from './cluster-arguments.ts'
import type { PasswordHooks } from './container/stored-users.ts'
import { startControlServer } from './control-server.ts'
import { inspected } from './inspect/option.ts'
import { reportWhileSlow, startStage } from './slow-work.ts'
import { isStopRequested, untilStopped } from './until-stopped.ts'

type Print = (event: string, fields: Record<string, string>, line: string) => void

/** Prints progress for people, or one JSON object per line for scripts. */
const progressPrinter =
  (json: boolean): Print =>
  (event, fields, line) =>
    console.log(json ? JSON.stringify({ event, ...fields }) : line)

/** Scripts see nothing of a slow start or stop. */
const terminal = {
  clock: backgroundClock,
  print(line: string): void {
    if (process.stderr.isTTY) console.error(pc.dim(line))
  },
}
const stopping = { doing: 'stopping', stage: () => 'the nodes sync and close their logs' }

/** Strimzi's pods serve their metrics on this port, and applications rarely want it. */
const CONSOLE_PORT = 9404
/** The id of that security protocol. */
const PLAINTEXT = 0

/** A cluster with ports of its own may run beside others, so its console takes a free port. */
function consoleAt({ console: at, port, control }: ClusterArguments): string | false {
  const isControlPort = String(control).split(':').at(-1) === String(CONSOLE_PORT)
  return at ?? String(port !== undefined || isControlPort ? 0 : CONSOLE_PORT)
}

async function besideContainers(options: ClusterArguments) {
  const { host, advertisedHost, fromEnv } = options
  if (!(host ?? advertisedHost ?? fromEnv ?? process.env['SAMSA_CONTAINER'])) return undefined
  return (await import('./container/start.ts')).containerStart(options)
}

function printAddresses(
  cluster: Cluster,
  control: ControlServer | undefined,
  files: ClientFiles | undefined,
  print: Print,
): void {
  const { bootstrapServers, schemaRegistryUrl, consoleUrl } = cluster
  const addresses = {
    'bootstrap.servers': bootstrapServers,
    ...(schemaRegistryUrl && { 'schema.registry.url': schemaRegistryUrl }),
    ...(control && { control: control.url }),
    ...(consoleUrl && { console: consoleUrl }),
  }
  const pairs = Object.entries(addresses).map(([name, value]) => `${name}=${pc.bold(value)}`)
  const brokers = [...(kitOfCluster(cluster).image()?.brokers().values() ?? [])]
  const isPlain = brokers.every(({ endpoints }) =>
    endpoints.every((each) => each.securityProtocol === PLAINTEXT),
  )
  // Output often ends up in a log, so print the path of the secrets, not the secrets.
  print(
    'ready',
    {
      ...addresses,
      ...(isPlain && { 'security.protocol': 'PLAINTEXT' }),
      ...(files && { access: files.access }),
    },
    `ready  ${pairs.join('  ')}`,
  )
}

/** Tells how clients and people get into a secured cluster. */
function printLogins(cluster: Cluster, written: ClientFiles, print: Print) {
  const { env: _, ...files } = written
  const users = usersOf(cluster)
  const outdated = ['client', 'admin'].filter((name) => users?.isOutdated(name))
  const usage = (user: string, options: string, ...paths: string[]) =>
    outdated.includes(user)
      ? `the user ${user} has another password, or is deleted; put a valid login into a copy of ${paths.join(' or ')}`
      : options
  const lines = [
    `clients  ${usage('client', `kcat -F ${files.kcat}  --command-config ${files.java}`, files.kcat, files.java)}`,
    `admin  ${usage('admin', `--command-config ${files.admin}`, files.admin)}`,
  ]
  const fields = { ...files, ...(outdated.length > 0 && { withoutPassword: outdated.join() }) }
  print('clients', fields, lines.join('\n'))
  const password = users?.passwords.get('admin')
  // Only the password of the manual may appear in a log.
  if (cluster.consoleUrl && password !== undefined && !outdated.includes('admin')) {
    const isPublished = password === ADMIN_PASSWORD
    const line = `login  at the console as admin, with the password ${isPublished ? password : `in ${files.admin}`}`
    print('login', { user: 'admin', ...(isPublished && { password }) }, line)
  }
  const { tokenEndpoint } = cluster.access().oauth ?? {}
  if (tokenEndpoint !== undefined) {
    const allowed = `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${tokenEndpoint}`
    print('oauth', { tokenEndpoint }, `oauth  Java clients need KAFKA_OPTS=${allowed}`)
  }
}

/**
 * @param complete - gets the options of the cluster once they are read
 * @throws UserError, or the error that stopped a node
 */
export async function start(
  options: ClusterArguments & { data: string; outdated?: Promise<unknown> | undefined },
  defaultPort: number,
  complete = (given: ClusterOptions) => given,
  passwords: PasswordHooks = {},
): Promise<void> {
  const print = progressPrinter(options.json ?? false)
  // Report an invalid option before anything starts.
  const read = await clusterOptions({ ...options, console: consoleAt(options) }, defaultPort)
  const beside = await besideContainers(options)
  const given = complete(beside?.withHosts(read) ?? read)
  const inspect = await inspected(options)
  const dir = options.ephemeral ? 'a temporary directory' : resolve(options.data)
  const nodes = options.ephemeral ? described(options) : describedIn(nodeDisk, dir, options)
  print('starting', { nodes, folder: dir }, pc.dim(`starting ${nodes} in ${printable(dir)}`))
  const { observe, stage } = startStage(options.brokers + options.controllers, (parts) => {
    inspect?.(parts)
    passwords.observe?.(parts)
  })
  const starting = startObservedCluster(given, beside?.observing(observe) ?? observe, {
    startedBy: 'samsa start',
    isControlled: options.control !== undefined,
    hasSetup: options.setup !== undefined,
    checkPassword: passwords.checkPassword,
  })
  reportWhileSlow(starting, { doing: 'starting', stage }, terminal)
  let control: ControlServer | undefined
  const secrets = privateFiles(options.ephemeral ? undefined : options.data)
  const ready = starting.then(async (cluster) => {
    control = await startControlServer(cluster, options)
    const secured = given.security && (await import('../testkit/environment/client-files.ts'))
    // Scripts wait for the next line, and would use a cluster that is closing.
    if (isStopRequested()) return
    const files = secured ? secured.writeClientFiles(cluster, secrets) : undefined
    // Scripts read these files as soon as they see the next line.
    const fileOf = (name: string, secret?: string) => secret && secrets.write(name, `${secret}\n`)
    const passwordFile = fileOf('console.password', cluster.consolePassword)
    const tokenFile = fileOf('control.token', control?.generatedToken)
    printAddresses(cluster, control, files, print)
    beside?.announce(print)
    if (passwordFile) print('console', { passwordFile }, `console  password in ${passwordFile}`)
    if (tokenFile) print('control', { tokenFile }, `control  token in ${tokenFile}`)
    if (files) printLogins(cluster, files, print)
  })
  const stopped = untilStopped({
    // Works during the start, too, because a temporary directory must be removed.
    async stop() {
      const cluster = await starting
      await control?.close()
      const closing = cluster.close()
      reportWhileSlow(closing, stopping, terminal)
      await closing.finally(secrets.remove)
    },
    failed: Promise.all([starting, ready]).then(([cluster]) => lifeOf(cluster).broken),
    outdated: options.outdated,
    onStopping: () => print('stopping', {}, pc.dim('stopping; once more to stop at once')),
  })
  // All nodes may be down, until the console starts one again.
  await holdingProcess(stopped).catch(async (why: unknown) => {
    // The node may have failed because the disk is full.
    if (options.ephemeral) await starting.then((cluster) => cluster.close())
    throw why
  })
  print('stopped', {}, pc.dim('stopped'))
}
