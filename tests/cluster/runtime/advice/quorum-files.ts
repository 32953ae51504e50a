/** Nodes in processes that talk over TCP, and whose property files a test changes between starts. */
import { join } from 'node:path'
import { produce } from '../../../../runtime/client/produce.ts'
import { readAllRecords } from '../../../../runtime/client/records.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { writeNodeFile } from '../../../support/launch/nodes.ts'
import { runSamsa, samsaNodes } from '../../../support/launch/samsa.ts'
import { openClient } from '../../../support/patient/client.ts'
import { freePorts } from '../../../support/ports.ts'

export const samsa = (...args: string[]) => runSamsa(args)

/** The nodes 1 to 3 are brokers and controllers, and node 4 is only a broker. */
export async function nodeFiles() {
  const dir = temporaryFolder()
  let ports = await freePorts(8)
  const broker = (id: number) => `127.0.0.1:${ports[id - 1]}`
  const controller = (id: number) => `127.0.0.1:${ports[id + 3]}`
  const file = (id: number) => join(dir, `${id}.properties`)
  const data = (id: number) => join(dir, `data-${id}`)

  function write(ids: number[], quorum: Record<string, string>): void {
    for (const id of ids) {
      const at = { broker: broker(id), controller: id < 4 && controller(id) }
      writeNodeFile(dir, id, at, { 'inter.node.link': 'tcp', ...quorum })
    }
  }

  const clientOf = (id: number) => openClient({ bootstrapServers: broker(id) })

  return {
    broker,
    controller,
    data,
    file,
    write,
    clientOf,
    voters: (ids: number[]) => ({
      'controller.quorum.voters': ids.map((id) => `${id}@${controller(id)}`).join(),
    }),
    servers: (ids: number[]) => ({
      'controller.quorum.bootstrap.servers': ids.map(controller).join(),
    }),
    async takeNewPorts() {
      ports = (await freePorts(16)).filter((port) => !ports.includes(port))
    },
    format: (ids: number[], ...flags: string[]) => samsaNodes.format(ids.map(file), ...flags),
    start: (id: number) => samsaNodes.start(file(id)),
    async order(id: number) {
      using client = clientOf(id)
      await produce(client, 'orders', [{ value: 'acknowledged' }])
    },
    async orders(id: number) {
      using client = clientOf(id)
      return (await readAllRecords(client, 'orders')).map((record) => record.text())
    },
  }
}
