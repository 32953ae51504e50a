/** Three nodes with thin links between them. Over NATS, each has a server of its own, and the routes are thin. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createMembers } from '../../support/launch/members.ts'
import { samsaLauncher, writeNodeFile } from '../../support/launch/nodes.ts'
import { freePorts } from '../../support/ports.ts'
import { killAll, root } from '../../support/processes.ts'
import { initialControllers, kafkaNodes } from '../systems/kafka.ts'
import { cliOf } from '../systems/samsa-command.ts'
import { startTunedNats } from '../systems/samsa-processes.ts'
import { nodeIds, properties } from '../systems/system.ts'
import { createLines } from './lines.ts'

/** Kafka, or Samsa over TCP, or Samsa with this program as its NATS servers. */
export type Setup = 'kafka' | 'tcp' | { natsServer: string }

const proxied = ['broker', 'controller', 'route'] as const
const uses = [
  'client',
  'nats',
  ...proxied,
  ...proxied.map((use) => `${use} proxy` as const),
] as const
type At = (use: (typeof uses)[number], nodeId: number) => string

const othersOf = (id: number) => nodeIds.filter((other) => other !== id)

const configOf = (id: number, at: At) => ({
  listeners: `PLAINTEXT://${at('client', id)},NODES://${at('broker', id)},CONTROLLER://${at('controller', id)}`,
  'advertised.listeners': `PLAINTEXT://${at('client', id)},NODES://${at('broker proxy', id)},CONTROLLER://${at('controller proxy', id)}`,
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT',
  'inter.broker.listener.name': 'NODES',
  'controller.quorum.bootstrap.servers': nodeIds.map((each) => at('controller proxy', each)),
  ...properties,
})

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

export async function startSite(dir: string, setup: Setup, build = root, config = {}) {
  const natsServer = typeof setup === 'object' && setup.natsServer
  const ports = await freePorts(uses.length * nodeIds.length)
  const port = (...[use, id]: Parameters<At>) => ports[uses.indexOf(use) * nodeIds.length + id - 1]!
  const at: At = (use, id) => `127.0.0.1:${port(use, id)}`
  const path = (name: string) => join(dir, name)
  const files = nodeIds.map((id) => {
    const link = natsServer
      ? { 'nats.servers': at('nats', id) }
      : setup === 'tcp' && { 'inter.node.link': 'tcp' }
    writeFileSync(path(`${id}.conf`), serverFile(id, at))
    const addresses = { broker: at('client', id), controller: at('controller', id) }
    return writeNodeFile(dir, id, addresses, { ...configOf(id, at), ...link, ...config })
  })
  const controllers = nodeIds.map((id) => at('controller proxy', id))
  const launcher = setup === 'kafka' ? kafkaNodes : samsaLauncher(cliOf(build))
  await launcher.format(files, ...(setup === 'kafka' ? initialControllers(controllers) : []))
  const lines = createLines()
  for (const id of nodeIds)
    for (const use of proxied) lines.proxy(id, port(`${use} proxy`, id), port(use, id))
  const servers = nodeIds.flatMap((id) =>
    natsServer
      ? startTunedNats(['-c', path(`${id}.conf`)], path(`nats-${id}.log`), natsServer)
      : [],
  )
  const nodes = createMembers(nodeIds, (id) => launcher.nodeCommand(files[id - 1]!), dir)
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
      await Promise.all([nodes.killAll(), killAll(servers)])
      lines.close()
    },
  }
}
