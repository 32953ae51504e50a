/**
 * Thin links between the nodes of one machine, as TCP proxies. All that a node receives from the others
 * shares one line. If its queue is full, the proxy stops reading, so the bytes wait at their sender.
 */
import { connect, createServer, type Socket } from 'node:net'
import { sleep } from '../../support/hang.ts'
import { nodeIds } from '../systems/system.ts'

const QUEUE_MS = 50
const PACKET_MS = 5
/** The name in a caller's first message. A Kafka broker calls its controller with its bare id. */
const CALLER = /(?:samsa-node-|raft-client-|broker-|^.{12}\0.)(\d)/s

export function createLines() {
  const lines = new Map(nodeIds.map((id) => [id, { freeAt: 0, bytes: 0 }]))
  const ends = new Set<() => void>()
  let [bytesPerMs, delayMs] = [Number.POSITIVE_INFINITY, 0]

  async function carry(from: Socket, to: Socket, receiverOf: (chunk: Buffer) => number) {
    let delivered: Promise<unknown> = Promise.resolve()
    for await (const chunk of from as AsyncIterable<Buffer>) {
      // A server may greet before its caller has said who it is.
      const line = lines.get(receiverOf(chunk)) ?? { freeAt: 0, bytes: 0 }
      for (let rest = chunk; rest.length > 0;) {
        const packet = rest.subarray(0, bytesPerMs * PACKET_MS)
        rest = rest.subarray(packet.length)
        line.bytes += packet.length
        line.freeAt = Math.max(line.freeAt, performance.now()) + packet.length / bytesPerMs
        const waitMs = Math.max(0, line.freeAt - performance.now())
        delivered = Promise.all([delivered, sleep(waitMs + delayMs)]).then(() => to.write(packet))
        if (waitMs > QUEUE_MS) await sleep(waitMs - QUEUE_MS)
      }
    }
    await delivered
  }

  return {
    /** Leads a port to a listener of a node. */
    proxy(nodeId: number, port: number, target: number): void {
      const server = createServer({ noDelay: true }, (caller) => {
        const callee = connect({ host: '127.0.0.1', port: target, noDelay: true })
        const end = () => [caller.destroy(), callee.destroy()]
        ends.add(end)
        let callerId = 0
        carry(caller, callee, (chunk) => {
          callerId ||= Number(CALLER.exec(chunk.toString('latin1'))?.[1])
          return nodeId
        }).then(end, end)
        carry(callee, caller, () => callerId).then(end, end)
      }).listen(port, '127.0.0.1')
      ends.add(() => server.close())
    },
    narrow(mbit: number, roundTripMs: number): void {
      bytesPerMs = mbit * 125
      delayMs = roundTripMs / 2
    },
    bytesTo: (nodeId: number): number => lines.get(nodeId)!.bytes,
    close(): void {
      for (const end of ends) end()
    },
  }
}
