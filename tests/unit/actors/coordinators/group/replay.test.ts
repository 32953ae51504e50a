/**
 * Live state equals loaded state (G4): whatever clients do, the next coordinator answers as the one
 * before. fast-check generates the histories from seeds, and shrinks those that fail.
 */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { handleDeleteGroups } from '../../../../../actors/apis/42-delete-groups.ts'
import { handleOffsetDelete } from '../../../../../actors/apis/47-offset-delete.ts'
import { DeleteGroups } from '../../../../../transport/messages/42-delete-groups.ts'
import { OffsetDelete } from '../../../../../transport/messages/47-offset-delete.ts'
import {
  type Broker,
  broker as brokerOf,
  coordinated,
} from '../../../../support/groups/coordinator.ts'
import {
  commit,
  committed,
  enter,
  type Joined,
  join,
  leave,
  sync,
} from '../../../../support/groups/members.ts'

type Step =
  | { do: 'enter'; group: string; instance: string | null }
  | { do: 'rejoin' | 'sync' | 'leave' | 'commit'; who: number; n: number }
  | { do: 'commitAlone'; group: string; n: number }
  | { do: 'delete' | 'deleteOffsets'; group: string }
  | { do: 'wait'; ms: number }
  | { do: 'hold' | 'release' }
  | { do: 'failover' }

const group = fc.constantFrom('g0', 'g1', 'g2')
const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({
    do: fc.constant('enter' as const),
    group,
    instance: fc.constantFrom(null, null, 'i1', 'i2'),
  }),
  fc.record({
    do: fc.constantFrom('rejoin' as const, 'sync' as const, 'leave' as const, 'commit' as const),
    who: fc.nat(9),
    n: fc.nat(100),
  }),
  fc.record({ do: fc.constant('commitAlone' as const), group, n: fc.nat(100) }),
  fc.record({ do: fc.constantFrom('delete' as const, 'deleteOffsets' as const), group }),
  fc.record({ do: fc.constant('wait' as const), ms: fc.constantFrom(1, 3_000, 11_000, 61_000) }),
  fc.record({ do: fc.constantFrom('hold' as const, 'release' as const) }),
  fc.record({ do: fc.constant('failover' as const) }),
)

async function stateOf(on: Broker) {
  const offsets: Record<string, unknown> = {}
  for (const groupId of ['g0', 'g1', 'g2']) offsets[groupId] = await committed(on, groupId)
  const groups = on.groups
    .listGroups([], [])
    .map(({ groupId }) => on.groups.describeGroup(groupId, 6))
    .sort((a, b) => a.groupId.localeCompare(b.groupId))
  return { offsets, groups }
}

test('the next coordinator answers as the one before', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 40 }), async (steps) => {
      const { broker, clock, world } = await coordinated()
      let on = broker
      let id = 1
      const log = world.logs[0]!
      const members: { groupId: string; instance: string | null; joined: Joined }[] = []
      const unanswered = new Set<Promise<unknown>>()
      const send = (promise: Promise<unknown>) => {
        unanswered.add(promise)
        void promise.finally(() => unanswered.delete(promise))
      }
      const known = (groupId: string, instance: string | null) => (joined: Joined) => {
        if (joined.error === 'NONE') members.push({ groupId, instance, joined })
      }

      async function failover() {
        id = id === 1 ? 2 : 1
        log.moveTo(id)
        log.commit()
        const next = brokerOf(world, id)
        await Promise.all([on.hear(), next.hear()])
        assert.equal(on.failures, [])
        on.groups.stop()
        on = next
      }

      /** Finishes open rebalances first, since the log does not contain them. */
      async function settleAll() {
        log.prompt = true
        log.commit()
        await clock.advance(400_000)
        assert.is(unanswered.size, 0, 'nobody waits for ever')
      }

      for (const one of steps) {
        if (one.do === 'enter') {
          const { group: groupId, instance } = one
          send(enter(on, { groupId, groupInstanceId: instance }).then(known(groupId, instance)))
        } else if ('who' in one) {
          const who = members[one.who % Math.max(1, members.length)]
          if (who === undefined) continue
          const { groupId, instance, joined } = who
          const speaker = { ...joined, groupInstanceId: instance }
          if (one.do === 'rejoin') {
            const again = { groupId, memberId: joined.memberId, groupInstanceId: instance }
            const metadata = Buffer.from(`${one.n % 3}`)
            const protocols = [{ name: 'range', metadata }]
            send(join(on, { ...again, protocols }).then(known(groupId, instance)))
          } else if (one.do === 'sync') {
            const parts = { [joined.memberId]: `part ${one.n}` }
            send(sync(on, speaker, joined.members.length > 0 ? parts : {}, { groupId }))
          } else if (one.do === 'leave') send(leave(on, [speaker], groupId))
          else send(commit(on, [{ partition: one.n % 4, offset: one.n }], speaker, { groupId }))
        } else if (one.do === 'commitAlone') {
          const { group: groupId, n } = one
          send(commit(on, [{ partition: n % 4, offset: n }], {}, { groupId }))
        } else if (one.do === 'delete') {
          send(on.ask(handleDeleteGroups, DeleteGroups, 2, { groupsNames: [one.group] }))
        } else if (one.do === 'deleteOffsets') {
          const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex }))
          const topics = [{ name: 'orders', partitions }]
          send(on.ask(handleOffsetDelete, OffsetDelete, 0, { groupId: one.group, topics }))
        } else if (one.do === 'wait') await clock.advance(one.ms)
        else if (one.do === 'hold') log.prompt = false
        else if (one.do === 'release') {
          log.prompt = true
          log.commit()
        } else await failover()
        await clock.advance(0)
      }
      await settleAll()
      const live = await stateOf(on)
      await failover()
      assert.equal(await stateOf(on), live)
      await settleAll()
      on.groups.stop()
      await clock.advance(0)
      assert.is(clock.pendingTimers(), 0)
      assert.equal(on.failures, [])
    }),
    { numRuns: 60, endOnFailure: false },
  )
})

test.run()
