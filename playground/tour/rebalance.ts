/** The lesson on consumer groups. */
import type { Run } from '../run/run.ts'
import {
  act,
  cast,
  createTopic,
  type Lesson,
  SLOWLY,
  say,
  show,
  skipTo,
  TOPIC,
  watch,
} from './cues.ts'

const GROUP = 'billing'

const partitionsOf = (run: Run, id: number): number[] =>
  run
    .clients()
    .flatMap((each) => (each.id === id && each.kind === 'consumer' && each.partitions) || [])

export const rebalance: Lesson = function* (run) {
  const isIn = (state: string) => run.nodes.groupState(GROUP).includes(state)
  const owns = (id: number, count: number) => partitionsOf(run, id).length === count
  yield show('group', 'topics')
  yield* createTopic(run, cast(run).second, 2)
  yield act({ do: 'producer', client: 1, topic: TOPIC, rate: 1, mode: 'all' })
  yield act({ do: 'consumer', client: 2, topic: TOPIC, group: GROUP })
  yield skipTo(() => owns(2, 2))
  yield say(
    `Consumer-2 is the only member of the classic group ${GROUP}, so it reads both partitions.`,
    'Add a consumer',
  )
  yield act({ do: 'consumer', client: 3, topic: TOPIC, group: GROUP })
  yield watch('The new consumer finds the group’s coordinator, and sends JoinGroup.', 0.25, () =>
    isIn('preparingRebalance'),
  )
  yield say('The coordinator holds the answer back until all members have joined again.')
  yield watch(
    'Consumer-2 learns of the rebalance from its next heartbeat (every second here, and every 3 s by default).',
    0.25,
    () => isIn('completingRebalance'),
  )
  yield say(
    'Both have joined, and the one that leads the group now assigns the partitions and sends the result with SyncGroup.',
  )
  yield watch(
    'The coordinator stores the assignment, and hands it out.',
    SLOWLY,
    () => owns(2, 1) && owns(3, 1),
  )
  yield say(
    'Each consumer reads one partition, from the offset that the group has committed.',
    'Crash consumer-2',
  )
  yield act({ do: 'crash', client: 2 })
  yield watch(
    `Nobody reads ${TOPIC}-${partitionsOf(run, 2)} until the session of consumer-2 expires (session.timeout.ms is 10 s here, and 45 s by default).`,
    1,
    () => owns(3, 2),
  )
  return 'After another rebalance, consumer-3 reads both partitions, and it continues where the group had committed.'
}
