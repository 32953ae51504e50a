/**
 * Draws the use of replicas without records. The steps between such a replica and its first record
 * take milliseconds, so requests and faults at random times would miss them. A race causes one of
 * these steps, waits for it, and then aims its requests and faults at that partition.
 */
import type { ClusterShape } from '../world/cluster.ts'
import type { Race, RaceRequest, RaceStep, Role } from '../world/race.ts'
import type { SeededRandom } from '../world/random.ts'
import { type Action, SPARSE, type Timed, type TopicSpec } from '../world/script.ts'
import { drawWholeStops, type FaultName } from './faults.ts'
import { directoriesMax } from './shape.ts'
import { round, times } from './times.ts'

type Draw = {
  shape: ClusterShape
  faultyMs: number
  /** If false, a race has only requests. */
  hasFaults: boolean
  without: readonly FaultName[]
  random: SeededRandom
}

/** Also changes `shape`. The first races begin `leadMs` before all other actions, at negative times. */
export function drawUnused({ shape, faultyMs, hasFaults, without, random }: Draw) {
  const { config } = shape
  config['replica.unused.loaded.max'] ??= String(random.pick([0, 0, 4]))
  if (random.chance(0.7)) {
    config['internal.slice.partitions'] ??= '2'
    shape.turnMs = random.pick([0.3, 2, 5])
  }
  if (random.chance(0.3)) config['replica.lag.time.max.ms'] ??= '8000'
  const topic: TopicSpec = { name: SPARSE, partitions: 8 + random.below(8), configs: {} }
  const isAllowed = (step: RaceStep) =>
    'forMs' in step ? hasFaults && !without.some((name) => name === step.do) : true
  // Most races need a controller and a leader, which the other faults often take away.
  const leadMs = faultyMs / 5
  const early = [...times({ faultyMs: leadMs, meanMs: 500, random })].map((at) =>
    round(at - leadMs),
  )
  const races = [...early, ...times({ faultyMs, meanMs: 4_000, random })].map((at): Timed<Race> => {
    const { before, moment, after } = drawRace(random)
    return {
      at,
      do: 'race',
      before: before.filter(isAllowed),
      moment,
      after: after.filter(isAllowed),
    }
  })
  // After such a stop, brokers with slices resume, and get requests before all their logs have rows.
  const stops =
    hasFaults && shape.turnMs !== undefined ? drawWholeStops(leadMs, random).slice(0, 1) : []
  return {
    topic,
    leadMs,
    actions: [...drawFirstRecords(topic, faultyMs, random), ...races, ...stops],
  }
}

/** A third of the partitions get one batch at some time. The races need the others. */
function drawFirstRecords({ partitions }: TopicSpec, faultyMs: number, random: SeededRandom) {
  return Array.from(
    { length: partitions },
    (_, partition): Timed<Action> => ({
      at: round(random.between(0, 3 * faultyMs)),
      do: 'produce',
      producer: 'producer-0',
      label: partition * 10 + 9,
      topic: SPARSE,
      partition,
      bytes: [10],
    }),
  ).filter(({ at }) => at < faultyMs)
}

/** The messages that decide a race, by their senders. */
const messages: readonly (readonly [Role, string])[] = [
  ['follower', 'ListUnusedReplicas answer'],
  ['follower', 'Fetch'],
  ['follower', 'Fetch.metadata'],
  ['leader', 'StartFetching'],
  ['leader', 'AlterPartition'],
  ['leader', 'Fetch.metadata'],
  ['controller', 'AlterPartition answer'],
]

const requests: readonly RaceRequest[] = [
  'fetch',
  'subscribe',
  'look',
  'moveLog',
  'moveWrongly',
  'deleteRecords',
  'configure',
  'elect',
  'addFollower',
  'cancel',
]

function drawSteps(random: SeededRandom) {
  /** From a round trip up to more than the timeouts of the requests. */
  const someMs = () => round(random.exponential(random.pick([5, 100, 100, 300, 300, 2_000])))
  const anyBroker = () => random.pick(['leader', 'follower'] as const)
  const ask = (what: RaceRequest, at = 0, node: Role = 'leader'): RaceStep => ({
    at,
    do: what,
    node,
  })
  const late = (node: Role, what: string, forMs = someMs()): RaceStep => ({
    at: 0,
    do: 'delay',
    node,
    what,
    forMs,
    ...(what === 'AlterPartition' && random.chance(0.5) && { most: 1 }),
  })
  const soonMs = () => round(random.exponential(random.pick([1, 10, 200])))
  function fault(node: Role = anyBroker()): RaceStep {
    const aimed = { at: soonMs(), node, forMs: someMs() }
    const directory = random.below(directoriesMax)
    return random.pick<RaceStep>([
      { ...aimed, do: 'kill' },
      { ...aimed, do: 'kill' },
      { ...aimed, do: 'stop', forMs: aimed.forMs + 3_000 },
      { ...aimed, do: 'pause' },
      { ...aimed, do: 'revoked', what: 'subscribe' },
      { ...aimed, do: 'diskError', directory, operation: 'write', code: 'EIO', share: 0 },
    ])
  }
  /** Some late messages, some requests, and sometimes a fault. */
  const mixed = (): RaceStep[] => [
    ...messages.filter(() => random.chance(0.2)).map(([node, what]) => late(node, what)),
    ...(random.chance(0.3) ? [ask(random.pick(['write', 'writeLoosely']), soonMs())] : []),
    ...requests.filter(() => random.chance(0.15)).map((what) => ask(what, soonMs(), anyBroker())),
    ...(random.chance(0.03) ? [ask('recreate', soonMs())] : []),
    ...(random.chance(0.1) ? [fault()] : []),
  ]
  return { ask, late, mixed, someMs, soonMs, fault, anyBroker }
}

type Story = (steps: ReturnType<typeof drawSteps>, random: SeededRandom) => Omit<Race, 'do'>

/** The first record comes while the follower joins the ISR, and the follower is slow to fetch it. */
const recordMeetsProposal: Story = ({ ask, late, someMs, fault }, random) => {
  const [node, what] = random.pick([
    ['follower', 'ListUnusedReplicas answer'],
    ['leader', 'AlterPartition'],
    ['leader', 'Fetch.metadata'],
  ] as const)
  // In the long wait, the leader may unload a replica that a fetch has loaded.
  const isLong = what !== 'ListUnusedReplicas answer' && random.chance(0.1)
  const lateMs = isLong ? 12_000 : 50 + someMs()
  const writesAt = round(lateMs * random.between(isLong ? 0.9 : 0, 1))
  return {
    before: [ask('addFollower')],
    moment: 'ListUnusedReplicas',
    after: [
      late(node, what, lateMs),
      { ...late('follower', 'Fetch', lateMs - writesAt + 100), at: writesAt },
      ...(isLong ? [ask('fetch', 20)] : []),
      ask('write', writesAt),
      ...(random.chance(0.2) ? [fault('follower')] : []),
    ],
  }
}

const stories: readonly Story[] = [
  recordMeetsProposal,
  recordMeetsProposal,
  recordMeetsProposal,
  // The follower does not know yet that it has a replica.
  ({ ask, late }) => ({
    before: [late('follower', 'Fetch.metadata'), ask('addFollower')],
    moment: 'ListUnusedReplicas',
    after: [],
  }),
  // The follower ends before the controller gets the proposal.
  ({ ask, late, someMs }) => ({
    before: [ask('addFollower')],
    moment: 'ListUnusedReplicas',
    after: [
      late('leader', 'AlterPartition', 300 + someMs()),
      { at: 5, do: 'kill', node: 'follower', forMs: someMs() },
    ],
  }),
  // The follower comes back without the record that it has fetched.
  ({ ask, someMs }, random) => {
    const aimed = { at: 50, node: 'follower', forMs: someMs() } as const
    const seed = random.below(2 ** 32)
    const loss = random.pick<RaceStep>([
      { ...aimed, do: 'wipe' },
      { ...aimed, do: 'powerCut' },
      { ...aimed, do: 'replaceDirectory', directory: random.below(directoriesMax) },
      { ...aimed, do: 'bitFlip', of: 'batch', how: 'flip', seed },
    ])
    return { before: [ask('write'), loss], moment: 'ListUnusedReplicas', after: [] }
  },
  // The leader dies with the only copy of a record, and is slow to truncate it.
  ({ ask, late, someMs }) => ({
    before: [
      late('leader', 'StartFetching', 2_500),
      late('leader', 'Fetch', 1_500 + someMs()),
      ask('writeLoosely'),
      { at: 20, do: 'kill', node: 'leader', forMs: 400 },
    ],
    moment: 'ListUnusedReplicas',
    after: [],
  }),
  ({ ask }) => ({ before: [ask('write')], moment: 'StartFetching', after: [] }),
  // The follower still has the log of the former topic when it is told to fetch.
  ({ ask, late, someMs }) => ({
    before: [
      ask('write'),
      { ...late('follower', 'Fetch.metadata', 200 + someMs()), at: 20 },
      ask('configure', 20),
      ask('recreate', 25),
      ask('write', 100),
    ],
    moment: 'StartFetching',
    after: [],
  }),
  ({ ask }) => ({
    before: [ask('fetch'), ask('addFollower', 4_000)],
    moment: 'unloaded',
    after: [],
  }),
  // Requests and changes arrive while a broker gives its logs their rows.
  ({ ask, someMs, anyBroker }, random) => {
    const node = anyBroker()
    const during = ['look', 'fetch', 'moveLog', 'recreate', 'recreate'] as const
    // A deletion takes several round trips. With these pauses, each slice lasts for one of them.
    const pauses = [0, 301, 362, 423].map(
      (at): RaceStep => ({ at, do: 'pause', node, forMs: at === 0 ? 300 : 60 }),
    )
    return {
      before: [ask('write'), { at: 200, do: 'kill', node, forMs: someMs() }],
      moment: 'starting',
      after: [
        ...during.filter(() => random.chance(0.6)).map((what) => ask(what, 0, node)),
        ...pauses,
      ],
    }
  },
  // A directory fails, and the controller learns that late. It may not know of some moves either.
  ({ ask, late, someMs, soonMs }, random) => {
    const during = ['look', 'moveLog', 'fetch', 'look', 'moveOthers'] as const
    const moves = [late('leader', 'AssignReplicasToDirs', 2_500 + someMs()), ask('moveOthers')]
    return {
      before: [
        ...(random.chance(0.5) ? moves : [ask('cordon')]),
        late('leader', 'BrokerHeartbeat'),
        failing('write', random.pick([0, 30]), 2_000 + someMs()),
        ask('write', 31),
      ],
      moment: 'offline',
      after: during.map((what) => ask(what, soonMs())),
    }
  },
  // A broker starts without one of its directories, in which some partitions have their only replica.
  ({ ask, someMs }) => ({
    before: [
      ask('createSingle'),
      ask('cordon'),
      { at: 100, do: 'kill', node: 'leader', forMs: 100 },
      failing('read', 101, 6_000 + someMs()),
    ],
    moment: 'starting',
    after: [ask('moveOthers', 300), ask('look', 300)],
  }),
  // The follower misses so much metadata that it may learn of a deletion from a snapshot.
  ({ ask, late, someMs }) => ({
    before: [ask('write')],
    moment: 'StartFetching',
    after: [
      late('follower', 'Fetch.metadata', 3_500 + someMs()),
      ask('configure'),
      ...Array.from({ length: 20 }, () => ask('recreate', 20)),
    ],
  }),
]

/** The leader's directory with the partition fails. */
function failing(operation: 'read' | 'write', at: number, forMs: number): RaceStep {
  const error = { directory: -1, operation, code: 'EIO', share: 0 } as const
  return { at, do: 'diskError', node: 'leader', ...error, forMs }
}

function drawRace(random: SeededRandom): Omit<Race, 'do'> {
  const steps = drawSteps(random)
  const race = random.pick(stories)(steps, random)
  return { ...race, after: [...race.after, ...steps.mixed()] }
}
