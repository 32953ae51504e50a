/** Three nodes with thin links between them. Over NATS, each has a server of its own, and the routes are thin. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root, run } from '../../real/support/processes.ts'
import { freePorts } from '../../support/ports.ts'
import { createMembers, endMember, startMember } from '../systems/members.ts'
import { cliOf } from '../systems/samsa-command.ts'
import { clusterId, nodeIds, properties } from '../systems/system.ts'
import { createLines } from './lines.ts'

export type Setup = {
  /** The program of the NATS servers. Without one, the nodes use TCP. */
  natsServer: string | undefined
  /** The folder of the build that a node starts with. */
  buildOf?: (nodeId: number) => string
}

const proxied = ['broker', 'controller', 'route'] as const
const uses = [
  'client',
  'nats',
  ...proxied,
  ...proxied.map((use) => `${use} proxy` as const),
] as const
type At = (use: (typeof uses)[number], nodeId: number) => string

const othersOf = (id: number) => nodeIds.filter((other) => other !== id)

const nodeFile = (id: number, at: At, more: object): string =>
  Object.entries({
    'process.roles': 'broker,controller',
    'node.id': id,
    listeners: `PLAINTEXT://${at('client', id)},NODES://${at('broker', id)},CONTROLLER://${at('controller', id)}`,
    'advertised.listeners': `PLAINTEXT://${at('client', id)},NODES://${at('broker proxy', id)},CONTROLLER://${at('controller proxy', id)}`,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT',
    'inter.broker.listener.name': 'NODES',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.bootstrap.servers': nodeIds.map((each) => at('controller proxy', each)),
    ...properties,
    ...more,
  })
    .map(([name, value]) => `${name}=${value}\n`)
    .join('')

const serverFile = (id: number, at: At): string => `
  server_name: samsa-node-${id}
  listen: "${at('nats', id)}"
  ping_interval: "1s"
  ping_max: 2
  cluster {
    name: samsa
    listen: "${at('route', id)}"
    advertise: "${at('route proxy', id)}"
    no_advertise: true
    routes: [${othersOf(id).map((other) => `"nats-route://${at('route proxy', other)}"`)}]
  }`

export async function startSite(folder: string, { natsServer, buildOf = () => root }: Setup) {
  const ports = await freePorts(uses.length * nodeIds.length)
  const port = (...[use, id]: Parameters<At>) => ports[uses.indexOf(use) * nodeIds.length + id - 1]!
  const at: At = (use, id) => `127.0.0.1:${port(use, id)}`
  const path = (name: string) => join(folder, name)
  for (const id of nodeIds) {
    const link = natsServer ? { 'nats.servers': at('nats', id) } : { 'inter.node.link': 'tcp' }
    writeFileSync(
      path(`${id}.properties`),
      nodeFile(id, at, { ...link, 'log.dirs': path(`data-${id}`) }),
    )
    writeFileSync(path(`${id}.conf`), serverFile(id, at))
  }
  const files = nodeIds.flatMap((id) => ['-c', path(`${id}.properties`)])
  await run(process.execPath, [cliOf(buildOf(1)), 'format', '-t', clusterId, ...files])
  const lines = createLines()
  for (const id of nodeIds)
    for (const use of proxied) lines.proxy(id, port(`${use} proxy`, id), port(use, id))
  const servers = nodeIds.flatMap((id) =>
    natsServer ? startMember(natsServer, ['-c', path(`${id}.conf`)], path(`nats-${id}.log`)) : [],
  )
  const argsOf = (id: number) => [cliOf(buildOf(id)), 'node', path(`${id}.properties`)]
  const nodes = createMembers(process.execPath, argsOf, folder)
  nodes.startAll()
  return {
    nodes,
    lines,
    bootstrapServers: nodeIds.map((id) => at('client', id)),
    /** The latest epoch of the metadata quorum that a node has stored. */
    quorum: (): { leaderId: number; leaderEpoch: number } =>
      nodeIds
        .map((id) => readFileSync(path(`data-${id}/__cluster_metadata-0/quorum-state`), 'utf8'))
        .map((text) => JSON.parse(text))
        .sort((a, b) => b.leaderEpoch - a.leaderEpoch || b.leaderId - a.leaderId)[0],
    async close() {
      await Promise.all([nodes.killAll(), ...servers.map((each) => endMember(each, 'SIGKILL'))])
      lines.close()
    },
  }
}
