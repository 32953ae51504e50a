/** A node with more writes than it can take loses none, and holds little of them (W10, W11). */
import { connect } from 'node:tls'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Intercept } from '../../../../actors/connection/intercept.ts'
import { READING_BYTES_MAX, TURN_MS } from '../../../../actors/overload/limits.ts'
import { createServiceOrder } from '../../../../actors/overload/service-order.ts'
import { type Budget, nextSlice } from '../../../../actors/requests/budget.ts'
import { createAuthority } from '../../../../runtime/system/certificates.ts'
import { Produce } from '../../../../transport/messages/00-produce.ts'
import { FindCoordinator } from '../../../../transport/messages/10-find-coordinator.ts'
import type { Request } from '../../../../transport/protocol/api.ts'
import { fakeClock } from '../../../support/clock.ts'
import { until } from '../../../support/hang.ts'
import { type Client, clock as realClock, serve } from './support.ts'

const MIB = 1024 * 1024
const limits = { requestBytesMax: 100 * MIB }

function write(producer: Client, bytes: number, acks = -1, partitions = 1): void {
  const partitionData = Array(partitions).fill({ index: 0, records: Buffer.alloc(bytes) })
  const topicData = [{ name: 'orders', topicId: 'A'.repeat(22), partitionData }]
  producer.ask(Produce, 9, 1, { transactionalId: null, acks, timeoutMs: 0, topicData })
}

/** Each request takes a whole turn. */
function busy() {
  let nowMs = 0
  const intercept: Intercept = ({ request, handle }) => {
    nowMs += TURN_MS
    return handle(request)
  }
  return { intercept, clock: { ...realClock, monotonic: () => nowMs } }
}

for (const isEncrypted of [false, true]) {
  for (const bytes of [100, 70_000]) {
    test(`writes of ${bytes} bytes with acks=0 outlive their ${isEncrypted ? 'TLS' : 'plain'} connection`, async () => {
      const authority = createAuthority()
      const { key, certificate: cert } = authority.issue('broker')
      const tls = isEncrypted && { tls: { key, cert, clientAuth: 'none' as const } }
      const server = await serve({}, { ...busy(), ...tls })
      const dial = isEncrypted
        ? () => connect({ port: server.port, ca: authority.certificate })
        : undefined
      const producers = await Promise.all([1, 2, 3, 4].map(() => server.client(dial)))
      await until(() => server.connections.count() === 4)
      for (const producer of producers) {
        for (let count = 0; count < 10; count++) write(producer, bytes, 0)
        producer.socket.end()
      }
      await until(() => server.connections.count() === 0)
      await server.close()
      assert.is(server.host.begun.length, 40)
    })
  }
}

test('other requests that wait for their turn outlive their connections, too', async () => {
  const server = await serve({}, busy())
  const clients = await Promise.all(Array.from({ length: 20 }, () => server.client()))
  await until(() => server.connections.count() === 20)
  for (const client of clients) {
    client.ask(FindCoordinator, 3, 1, { key: 'billing', keyType: 0, coordinatorKeys: [] })
    client.socket.end()
  }
  await until(() => server.connections.count() === 0)
  await server.close()
  assert.is(server.host.begun.length, 20)
})

for (const bytes of [MIB, 9 * MIB]) {
  test(`writes of ${bytes / MIB} MiB hold no memory of their own while they wait for replicas`, async () => {
    const requests: Request<typeof Produce>[] = []
    const intercept: Intercept = ({ request, caller, handle }) => {
      requests.push(request as Request<typeof Produce>)
      caller.budget!.turn.onAppended!()
      return handle(request)
    }
    const server = await serve(limits, { intercept })
    for (let count = 1; count <= 8; count++) {
      write(await server.client(), bytes)
      await until(() => server.host.held.length === count)
    }
    await server.close()
    const memories = new Set(
      requests.map(({ topicData }) => topicData[0]!.partitionData[0]!.records?.buffer),
    )
    assert.is(memories.size, 1)
  })
}

test('senders that stop within their requests keep no producer waiting, and stay connected', async () => {
  const clock = fakeClock()
  const order = createServiceOrder(clock)
  const server = await serve(limits, { order, clock })
  const beginning = Buffer.alloc(20_000)
  beginning.writeInt32BE(50 * MIB)
  for (let count = 0; count < 8; count++) (await server.client()).raw(beginning)
  await until(() => order.writeBudget.readingBytes() >= READING_BYTES_MAX)
  write(await server.client(), MIB)
  await until(() => clock.advance(0).then(() => server.host.begun.length === 1))
  assert.is(server.connections.count(), 9)
  await until(() => clock.advance(0).then(() => order.writeBudget.readingBytes() === 0))
  await server.close()
})

test('many cheap writes of one producer do not each wait for a turn of costly ones', async () => {
  let [nowMs, cheap, costlyBetween] = [0, 0, 0]
  const intercept: Intercept = ({ request, frame, handle }) => {
    if (frame.length < 1_000) cheap++
    else {
      nowMs += TURN_MS
      if (cheap > 0 && cheap < 100) costlyBetween++
    }
    return handle(request)
  }
  const server = await serve({}, { intercept, clock: { ...realClock, monotonic: () => nowMs } })
  const producers = await Promise.all([1, 2, 3, 4].map(() => server.client()))
  await until(() => server.connections.count() === 4)
  for (const [index, producer] of producers.entries()) {
    producer.socket.cork()
    for (let count = 0; count < 100; count++) write(producer, 10, 0, index === 3 ? 1 : 100)
    producer.socket.uncork()
  }
  await until(() => server.host.begun.length === 400)
  await server.close()
  assert.ok(costlyBetween < 20, `${costlyBetween} costly writes came between`)
})

test('requests that work in many slices do not slow a client with small ones to their pace', async () => {
  let [slices, small, slicesBetween] = [0, 0, 0]
  const intercept: Intercept = ({ request, caller, handle }) => {
    if (caller.correlationId === 0) return workInSlices(caller.budget!).then(() => handle(request))
    small++
    return handle(request)
  }
  async function workInSlices(budget: Budget) {
    for (; small < 200; slices++) {
      await nextSlice(budget)
      if (small > 0) slicesBetween++
    }
  }
  const monotonic = () => slices * TURN_MS
  const server = await serve({}, { intercept, clock: { ...realClock, monotonic } })
  const [quiet, ...costly] = await Promise.all([1, 2, 3, 4, 5].map(() => server.client()))
  await until(() => server.connections.count() === 5)
  const request = { key: 'billing', keyType: 0, coordinatorKeys: [] }
  for (const client of costly) client.ask(FindCoordinator, 3, 0, request)
  quiet!.socket.cork()
  for (let id = 1; id <= 200; id++) quiet!.ask(FindCoordinator, 3, id, request)
  while (slices < 8) await new Promise(setImmediate)
  quiet!.socket.uncork()
  await until(() => small === 200)
  await server.close()
  assert.ok(slicesBetween < 20, `${slicesBetween} slices came between`)
})

test.run()
