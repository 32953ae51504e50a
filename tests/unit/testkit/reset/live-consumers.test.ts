/** The cases of a reset under a running consumer that would take seconds in a cluster. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { InterceptedRequest } from '../../../../actors/connection/intercept.ts'
import { createDisconnectSignal } from '../../../../actors/requests/disconnect.ts'
import { systemClock } from '../../../../runtime/system/clock.ts'
import { liveConsumers } from '../../../../testkit/reset/live-consumers.ts'
import { Fetch } from '../../../../transport/messages/01-fetch.ts'
import { OffsetCommit } from '../../../../transport/messages/08-offset-commit.ts'
import { JoinGroup } from '../../../../transport/messages/11-join-group.ts'
import { Heartbeat } from '../../../../transport/messages/12-heartbeat.ts'
import { LeaveGroup } from '../../../../transport/messages/13-leave-group.ts'
import { SyncGroup } from '../../../../transport/messages/14-sync-group.ts'
import { ConsumerGroupHeartbeat } from '../../../../transport/messages/68-consumer-group-heartbeat.ts'
import type { Api } from '../../../../transport/protocol/api.ts'
import { type ErrorName, errorCodes } from '../../../../transport/protocol/errors.ts'

const member = { groupId: 'billing', memberId: 'a', memberEpoch: 1 }

function scene() {
  const at = { nowMs: 0, isBrokerUp: true, coordinator: 1, warnings: [] as string[] }
  const consumers = liveConsumers({
    clock: { ...systemClock, monotonic: () => at.nowMs },
    reject: async () => ({ isRefused: true }),
    topicNameOf: () => undefined,
    isAvailable: () => at.isBrokerUp,
    coordinatorOf: () => at.coordinator,
    warn: (text) => void at.warnings.push(text),
  })
  let connections = 0
  function connect(node = 1, clientSoftwareName?: string) {
    const disconnectSignal = createDisconnectSignal()
    const caller = {
      clientId: 'billing',
      connectionId: connections++,
      disconnectSignal,
      clientSoftwareName,
    }
    async function send(api: Api, request: Record<string, unknown>, error: ErrorName = 'NONE') {
      const errorCode = errorCodes[error]
      const response =
        api === OffsetCommit
          ? { topics: [{ partitions: [{ errorCode }] }] }
          : { errorCode, heartbeatIntervalMs: errorCode ? 0 : 500 }
      const handle = (handled: unknown) => ({ ...response, handled })
      const asked = { request, caller, handler: { api }, handle }
      return Object(
        await consumers.following(asked as never as InterceptedRequest, node).handle(request),
      )
    }
    return {
      join: (protocolName?: string) => send(SyncGroup, { ...member, protocolName }),
      fetch: (request: Record<string, unknown>) => send(Fetch, { topics: [], ...request }),
      send: (api: Api, error?: ErrorName) => send(api, member, error),
      commitWithoutId: () =>
        send(OffsetCommit, { ...member, memberId: '', generationIdOrMemberEpoch: -1 }),
      mayFetch: async () => !(await send(Fetch, { topics: [] })).isRefused,
      close: disconnectSignal.over,
    }
  }
  function reset(meanwhile?: () => void) {
    consumers.beginReset()
    meanwhile?.()
    consumers.noteReset(new Map(), [])
    consumers.endReset()
  }
  function failedReset() {
    consumers.beginReset()
    consumers.endReset()
  }
  return { at, connect, reset, failedReset }
}

test('a consumer that has not joined again after 10 s may fetch, and the test gets a warning', async () => {
  const { at, connect, reset } = scene()
  const app = connect()
  await app.join()
  reset()
  assert.not.ok(await app.mayFetch())
  at.nowMs = 9_999
  assert.not.ok(await app.mayFetch())
  assert.equal(at.warnings, [])
  at.nowMs = 10_000
  await app.mayFetch()
  assert.ok(await app.mayFetch())
  assert.is(at.warnings.length, 1)
  assert.match(
    at.warnings.join(),
    /group billing .* within 10 s.*until\.group\('billing', 'Stable'\)/,
  )
})

test('a consumer gets only one error for its fetches until it is back, also after two resets', async () => {
  const { connect, reset } = scene()
  const app = connect()
  const getsError = async () => (await app.fetch({})).responses === undefined
  await app.join()
  reset()
  assert.ok(await getsError())
  reset()
  assert.not.ok(await getsError())
  await app.join()
  reset()
  assert.ok(await getsError())
})

test('a consumer that has closed its connection keeps nobody waiting', async () => {
  const { connect, reset } = scene()
  const [app, next] = [connect(), connect()]
  await app.join()
  reset()
  app.close()
  assert.ok(await next.mayFetch())
})

async function hangingUpAfter(silenceMs: number, when = 'during the reset') {
  const { at, connect, reset, failedReset } = scene()
  const [app, fetcher] = [connect(), connect()]
  await app.send(ConsumerGroupHeartbeat)
  at.nowMs = 5_000
  await app.send(ConsumerGroupHeartbeat)
  await fetcher.mayFetch()
  at.nowMs += silenceMs
  if (when === 'after a failed reset') failedReset()
  if (when === 'before the reset' || when === 'after a failed reset') app.close()
  reset(when === 'during the reset' ? app.close : undefined)
  if (when === 'after the reset') app.close()
  return { connect, fetcher }
}

test('librdkafka is still awaited when it hangs up because a slow reset holds its heartbeat', async () => {
  const { connect, fetcher } = await hangingUpAfter(1_500)
  assert.not.ok(await fetcher.mayFetch())
  await connect().send(ConsumerGroupHeartbeat)
  assert.ok(await fetcher.mayFetch())
})

test('a consumer that is killed between two heartbeats keeps nobody waiting', async () => {
  const { fetcher } = await hangingUpAfter(400)
  assert.ok(await fetcher.mayFetch())
})

for (const when of ['before the reset', 'after the reset', 'after a failed reset']) {
  test(`a consumer that is killed ${when} with an overdue heartbeat keeps nobody waiting`, async () => {
    const { fetcher } = await hangingUpAfter(1_500, when)
    assert.ok(await fetcher.mayFetch())
  })
}

test('a consumer that is killed during the reset with an overdue heartbeat does not hold up its successor', async () => {
  const { connect } = await hangingUpAfter(1_500)
  const next = connect()
  await next.send(ConsumerGroupHeartbeat)
  assert.ok(await connect().mayFetch())
})

test('a consumer that has lost its broker is awaited for one reset only', async () => {
  const { at, connect, reset } = scene()
  const [app, fetcher] = [connect(), connect()]
  await app.join()
  at.isBrokerUp = false
  app.close()
  reset()
  assert.not.ok(await fetcher.mayFetch())
  reset()
  assert.ok(await fetcher.mayFetch())
})

for (const api of [Heartbeat, JoinGroup, OffsetCommit]) {
  test(`Java's consumer is still awaited when it hangs up after NOT_COORDINATOR for ${api.name}`, async () => {
    const { connect, reset } = scene()
    const [app, fetcher, again] = [connect(), connect(), connect()]
    await app.join()
    await fetcher.mayFetch()
    reset()
    await app.send(api, 'NOT_COORDINATOR')
    app.close()
    assert.not.ok(await fetcher.mayFetch())
    await (api === JoinGroup ? again.send(LeaveGroup) : again.join())
    assert.ok(await fetcher.mayFetch())
  })
}

for (const isTold of [true, false]) {
  const how = isTold ? 'after NOT_COORDINATOR' : 'because it has found the new one by itself'

  async function leavingOldCoordinator() {
    const { at, connect, reset } = scene()
    const [app, fetcher] = [connect(), connect()]
    await app.join()
    await fetcher.mayFetch()
    at.coordinator = 2
    if (isTold) await app.send(Heartbeat, 'NOT_COORDINATOR')
    app.close()
    return { connect, reset, fetcher }
  }

  test(`a reset awaits a member that has left its old coordinator ${how}`, async () => {
    const { connect, reset, fetcher } = await leavingOldCoordinator()
    reset()
    assert.not.ok(await fetcher.mayFetch())
    await connect().join()
    assert.ok(await fetcher.mayFetch())
  })

  test(`a member that has left its old coordinator ${how} can leave its group at the new one`, async () => {
    const { connect, reset, fetcher } = await leavingOldCoordinator()
    await connect().send(LeaveGroup)
    reset()
    assert.ok(await fetcher.mayFetch())
  })
}

test('a member that stays connected to its old coordinator is awaited only once', async () => {
  const { connect, reset } = scene()
  const [old, next] = [connect(1), connect(2)]
  await old.join()
  await old.mayFetch()
  await next.send(Heartbeat)
  reset()
  await next.join()
  assert.ok(await old.mayFetch())
})

test('a member that looked for its coordinator during a reset is told to join again', async () => {
  const { connect, reset } = scene()
  const app = connect()
  await app.send(ConsumerGroupHeartbeat)
  await app.send(ConsumerGroupHeartbeat, 'NOT_COORDINATOR')
  reset()
  const { errorCode } = await connect().send(ConsumerGroupHeartbeat, 'GROUP_ID_NOT_FOUND')
  assert.is(errorCode, errorCodes.UNKNOWN_MEMBER_ID)
})

test('a member that has dropped its id cannot commit its old positions as a consumer without a group', async () => {
  const { connect, reset } = scene()
  const app = connect()
  const generation = async () => (await app.commitWithoutId()).handled.generationIdOrMemberEpoch
  await app.join()
  reset()
  assert.is(await generation(), 0)
  await app.send(LeaveGroup)
  assert.is(await generation(), -1)
})

test('a commit from before a reset succeeds, so that the client prints no error', async () => {
  const { connect, reset } = scene()
  const app = connect()
  await app.join()
  reset()
  const { topics } = await app.send(OffsetCommit, 'GROUP_ID_NOT_FOUND')
  assert.is(topics[0].partitions[0].errorCode, errorCodes.NONE)
})

test('a fetch of a consumer that is away gets all its partitions, unless it has a session', async () => {
  const { connect, reset } = scene()
  const app = connect()
  const topics = [{ topic: 'orders', partitions: [{ partition: 2, fetchOffset: 7 }] }]
  await app.join()
  reset()
  await app.mayFetch()
  const [only] = (await app.fetch({ sessionEpoch: -1, topics })).responses[0].partitions
  const { partitionIndex, errorCode, highWatermark, records } = only
  assert.equal([partitionIndex, errorCode, highWatermark, records.length], [2, 0, 7, 0])
  assert.equal((await app.fetch({ sessionEpoch: 1, topics })).responses, [])
})

for (const [assignor, error] of [
  ['range', 'REBALANCE_IN_PROGRESS'],
  ['cooperative-sticky', 'UNKNOWN_MEMBER_ID'],
] as const) {
  test(`Java's consumer with ${assignor} learns of a reset by ${error}`, async () => {
    const { connect, reset } = scene()
    const app = connect(1, 'apache-kafka-java')
    await app.join(assignor)
    await app.send(Heartbeat)
    reset()
    assert.is((await app.send(Heartbeat, 'UNKNOWN_MEMBER_ID')).errorCode, errorCodes[error])
  })
}

for (const error of ['UNKNOWN_MEMBER_ID', 'NONE'] as const) {
  test(`a heartbeat from before a reset is refused for its generation, in place of ${error}`, async () => {
    const { connect, reset } = scene()
    const app = connect()
    await app.join()
    reset()
    assert.is((await app.send(Heartbeat, error)).errorCode, errorCodes.ILLEGAL_GENERATION)
    assert.not.ok(await app.mayFetch())
  })
}

test.run()
