/** `samsa nats-config`: writes the files of the NATS servers for the nodes of one cluster. */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readText, withoutNatsComments } from '../../runtime/config/file-text.ts'
import { nodeConfigOf } from '../../runtime/config/node-file.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import { readMetaProperties } from '../../runtime/storage/files/meta-properties.ts'
import { checkClusterId } from '../../runtime/storage/format/format.ts'
import { nodeDisk } from '../../runtime/system/disk/node-disk.ts'
import { UserError } from '../../util/user-error.ts'
import { type NatsServerOptions, serverConfigs } from './servers.ts'
import { blockText } from './syntax.ts'

export type NatsConfigCommand = Omit<NatsServerOptions, 'clusterId' | 'routePassword'> & {
  config: string[]
  clusterId?: string
  out: string
}

const HEADING = '# Written by samsa nats-config, which replaces this file. It contains passwords.\n'

/** @throws UserError, before any file is written */
export function natsConfig(
  command: NatsConfigCommand,
  terminal: Pick<Console, 'log' | 'error'>,
): void {
  if ((command.certFile === undefined) !== (command.keyFile === undefined)) {
    throw new UserError('--cert-file and --key-file belong together; give both')
  }
  const nodes = command.config.map((file) => nodeConfigOf(file))
  const clusterId = command.clusterId ?? formattedId(nodes)
  checkClusterId(clusterId)
  // The password stays the same, so that servers with old and new files accept each other.
  const passwordFile = join(command.out, 'route-password')
  const knownPassword = textIfExists(passwordFile)?.trim()
  const routePassword = knownPassword || randomBytes(24).toString('hex')
  const servers = serverConfigs(nodes, { ...command, clusterId, routePassword })
  if (command.routePort !== undefined && servers.length === 1) {
    throw new UserError('--route-port: a single server has no routes; leave it out')
  }
  if (command.caFile !== undefined && servers.some(({ config }) => config['tls'] === undefined)) {
    throw new UserError('--ca-file: the servers use no TLS; add --cert-file and --key-file')
  }
  const files = servers.map(({ name, config }) => ({
    path: join(command.out, `${name}.conf`),
    config,
  }))
  const foreign = files.find(({ path }) => textIfExists(path)?.startsWith(HEADING) === false)
  if (foreign !== undefined) {
    throw new UserError(
      `${foreign.path} was not written by this command; move it, or choose another --out`,
    )
  }

  mkdirSync(command.out, { recursive: true })
  if (servers.length > 1 && !knownPassword) writeSecret(passwordFile, `${routePassword}\n`)
  for (const { path, config } of files) {
    writeSecret(path, HEADING + blockText(config))
    terminal.log(`wrote ${path}`)
  }
  for (const { nodeId } of nodes.filter(({ nats }) => !nats.isSenderInSubject)) {
    terminal.error(
      `warning: node ${nodeId} can speak for other nodes; set nats.sender.in.subject=true`,
    )
  }
  if (servers.some(({ isInClear }) => isInClear)) {
    terminal.error('warning: passwords and records travel in the clear; use tls:// in nats.servers')
  }
}

export const textIfExists = (path: string): string | undefined =>
  existsSync(path) ? readText(path, withoutNatsComments) : undefined

/** A server that reloads meanwhile sees the old file or the new one. */
export function writeSecret(path: string, text: string): void {
  const draft = `${path}.${randomBytes(6).toString('hex')}.draft`
  writeFileSync(draft, text, { mode: 0o600, flag: 'wx' })
  renameSync(draft, path)
}

function formattedId(nodes: NodeConfig[]): string {
  const [id, other] = new Set(
    nodes.flatMap(
      ({ metadataLogDir }) => readMetaProperties(nodeDisk, metadataLogDir)?.clusterId ?? [],
    ),
  )
  if (id === undefined) {
    throw new UserError(
      '--cluster-id is missing, and no node is formatted on this machine; give it, or run samsa format first',
    )
  }
  if (other !== undefined)
    throw new UserError(`the nodes belong to two clusters: ${id} and ${other}`)
  return id
}
