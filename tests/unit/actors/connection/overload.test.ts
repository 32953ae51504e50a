/** A node with more writes than it can take loses none, and holds little of them (W10, W11). */
import { connect } from 'node:tls'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Intercept } from '../../../../actors/connection/intercept.ts'
import {
  createServiceOrder,
  newShare,
  TURN_MS,
} from '../../../../actors/connection/service-order.ts'
import { createRoom, writeBudget } from '../../../../actors/connection/write-budget.ts'
import { createAuthority } from '../../../../testkit/security/certificate.ts'
import type { Request } from '../../../../transport/protocol/api.ts'
import { Produce } from '../../../../transport/schemas/00-produce.ts'
import { FindCoordinator } from '../../../../transport/schemas/10-find-coordinator.ts'
import { fakeClock } from '../../../support/clock.ts'
import { until } from '../../../support/hang.ts'
import { type Client, clock as realClock, serve } from './support.ts'

const MIB = 1024 * 1024
const limits = { requestBytesMax: 100 * MIB }

function write(producer: Client, bytes: number, acks = -1): void {
  const partitionData = [{ index: 0, records: Buffer.alloc(bytes) }]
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

test('senders that stop within their requests keep a producer waiting only briefly, and stay connected', async () => {
  const clock = fakeClock()
  const order = createServiceOrder(clock)
  const server = await serve(limits, { order, clock })
  const beginning = Buffer.alloc(20_000)
  beginning.writeInt32BE(50 * MIB)
  for (let count = 0; count < 8; count++) (await server.client()).raw(beginning)
  await until(() => order.readingBytes() === writeBudget.readingBytes)
  write(await server.client(), MIB)
  await until(() => clock.advance(20).then(() => server.host.begun.length === 1))
  assert.equal([server.connections.count(), order.readingBytes()], [9, 0])
  await server.close()
})

test('a connection gets its turn although new connections keep the node busy', async () => {
  const clock = fakeClock()
  const order = createServiceOrder(clock)
  let [others, isServed] = [0, false]
  function arrive(): void {
    const share = newShare()
    order.wait(share, 'write', () => {
      if (!isServed && ++others < 1_000) arrive()
      order.worked(share, 'write', TURN_MS)
    })
  }
  const old = newShare()
  order.worked(old, 'write', TURN_MS)
  order.wait(old, 'write', () => {
    isServed = true
  })
  arrive()
  await clock.advance(1)
  assert.ok(isServed && others < 20, `${others} others went first`)
})

test('a turn takes only one large write, however quick it is, and readers still get theirs', async () => {
  const clock = fakeClock()
  const order = createServiceOrder(clock)
  order.worked(newShare(), 'write', 0, MIB)
  assert.equal([order.isFree('write'), order.isFree('read')], [false, true])
  await clock.advance(1)
  assert.ok(order.isFree('write'))
})

test('writers get as much time as readers that fill their turn', async () => {
  const clock = fakeClock()
  const order = createServiceOrder(clock)
  order.worked(newShare(), 'read', TURN_MS)
  await clock.advance(1)
  let writes = 0
  for (; order.isFree('write'); writes++) order.worked(newShare(), 'write', TURN_MS / 5, MIB)
  assert.is(writes, 5)
})

for (const [writers, isReaderBehind, restMs] of [
  [10, true, 10],
  [10, false, 0],
  [2, true, 0],
] as const) {
  test(`${writers} writers rest ${restMs} ms after a turn of 20 ms if ${isReaderBehind ? 'a' : 'no'} reader is behind`, async () => {
    const clock = fakeClock()
    let workMs = 0
    const order = createServiceOrder({ ...clock, monotonic: () => clock.monotonic() + workMs })
    const restedMs: number[] = []
    const startMs = clock.monotonic()
    for (const share of Array.from({ length: writers }, newShare))
      order.wait(share, 'write', () => {
        restedMs.push(clock.monotonic() - startMs)
        workMs += 20
        order.worked(share, 'write', 20, MIB)
        if (isReaderBehind) order.expectReader()
      })
    await clock.advance(200)
    assert.equal([restedMs[1], restedMs.length], [restMs, writers])
  })
}

/** Producers that send tiny batches all the time. Each request takes 5 ms. */
function flooded(producers: number, requests: number, afterEach: (count: number) => void) {
  const clock = fakeClock()
  let count = 0
  const order = createServiceOrder({ ...clock, monotonic: () => clock.monotonic() + 5 * count })
  const send = (share = newShare()) =>
    order.wait(share, 'write', () => {
      order.worked(share, 'write', 5, 1_000)
      if (++count < requests) send(share)
      afterEach(count)
    })
  for (let each = 0; each < producers; each++) send()
  return { order, clock, count: () => count }
}

test('a pause of the node during a request does not starve its connection', async () => {
  const { order, clock, count } = flooded(100, 2_000, () => {})
  const unlucky = newShare()
  let othersBefore = Infinity
  order.worked(unlucky, 'write', 350)
  order.wait(unlucky, 'write', () => {
    othersBefore = count()
  })
  await clock.advance(1)
  assert.ok(othersBefore <= 300, `${othersBefore} others went first`)
})

test('fetches go on gathering while writes rest', async () => {
  const seen = new Set<boolean>()
  const { order, clock } = flooded(10, 100, (count) => {
    order.expectReader()
    if (count > 20) seen.add(order.isGathering())
  })
  await clock.advance(1_000)
  assert.equal([...seen], [true])
})

test('producers that wait for room count as a flood, and a write that arrives in a rest waits', async () => {
  const clock = fakeClock()
  let workMs = 0
  const order = createServiceOrder({ ...clock, monotonic: () => clock.monotonic() + workMs })
  for (let count = 0; count < 10; count++) order.askForRoom(newShare(), 2 * MIB, () => {})
  const share = newShare()
  order.wait(share, 'write', () => {
    workMs += 20
    order.worked(share, 'write', 20, 2 * MIB)
    order.expectReader()
  })
  await clock.advance(9)
  assert.not(order.isFree('write'))
  await clock.advance(2)
  assert.ok(order.isFree('write'))
})

test('senders that have been slow for a while keep nobody waiting', async () => {
  const clock = fakeClock()
  const order = createServiceOrder(clock)
  for (let count = 0; count < 4; count++) order.askForRoom(newShare(), 2 * MIB, () => {})
  await clock.advance(200)
  assert.ok(order.askForRoom(newShare(), MIB, () => {}))
})

for (const [node, waitMs] of [
  ['idle', 120],
  ['busy', 1_200],
] as const) {
  test(`100 slow senders delay a producer by ${waitMs} ms if the node is ${node}`, async () => {
    const clock = fakeClock()
    const room = createRoom(clock, () => node === 'busy')
    for (let count = 0; count < 100; count++) room.askForRoom(newShare(), MIB, () => {})
    const askedAt = clock.monotonic()
    let waitedMs = 0
    room.askForRoom(newShare(), 100_000, () => {
      waitedMs = clock.monotonic() - askedAt
    })
    await clock.advance(2_000)
    assert.is(waitedMs, waitMs)
  })
}

test('the wait for room counts as a wait of writes', async () => {
  const clock = fakeClock()
  const order = createServiceOrder(clock)
  const shares = Array.from({ length: 5 }, newShare)
  for (const share of shares) order.askForRoom(share, 2 * MIB, () => {})
  await clock.advance(7)
  order.releaseRoom(shares[0]!)
  assert.equal([order.waitedMs('write'), order.waitedMs('read')], [7, 0])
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
    for (let count = 0; count < 100; count++) write(producer, index === 3 ? 10 : 1_000, 0)
    producer.socket.uncork()
  }
  await until(() => server.host.begun.length === 400)
  await server.close()
  assert.ok(costlyBetween < 20, `${costlyBetween} costly writes came between`)
})

test.run()
