/** Draws transactional producers from a seed: their topic, their transactions, and faults that aim at them. */
import { OFFSETS_TOPIC } from '../../../actors/coordinators/group/types.ts'
import { TRANSACTION_TOPIC } from '../../../actors/coordinators/transaction/types.ts'
import type { ClusterShape } from '../world/cluster.ts'
import { type SeededRandom, someOf } from '../world/random.ts'
import {
  type Action,
  LEDGER,
  type Timed,
  type TopicSpec,
  type TransactionPlan,
  type TransactorSpec,
} from '../world/script.ts'
import type { FaultName } from './faults.ts'
import { round, times } from './times.ts'
import { drawTopicLifetimes } from './workload.ts'

export const roundsMax = 3

type Draw = {
  /** Gets the features and the configuration of transactions. */
  shape: ClusterShape
  faultyMs: number
  /** The caller has chosen the faults, so none is added. */
  isMixGiven: boolean
  isThin: boolean | undefined
  random: SeededRandom
}

type Drawn = {
  topic: TopicSpec
  transactors: TransactorSpec[]
  actions: Timed<Action>[]
  /** The history must not have these faults. */
  without: readonly FaultName[]
}

/** They would take records from a partition with one replica. */
const losingData: readonly FaultName[] = [
  ...(['powerCut', 'wipe', 'replaceDirectory', 'oldCopy'] as const),
  ...(['bitFlip', 'fileLost', 'diskError', 'staleRead', 'lastReplicaLoses'] as const),
]

/** It is deleted and created again while transactions name it. */
const fleeting: TopicSpec = { name: 'fleeting', partitions: 1, configs: {} }

const upTo = (length: number, from = 0) => Array.from({ length }, (_, index) => from + index)

export function drawTransactions(draw: Draw): Drawn {
  const { shape, isMixGiven, random } = draw
  const level = random.pick([2, 2, 2, 1, 0])
  if (level < 2) shape.features = [...(shape.features ?? []), `transaction.version=${level}`]
  if (random.chance(0.4)) {
    shape.config['transactional.id.expiration.ms'] = random.pick(['1000', '3000'])
    shape.config['transaction.remove.expired.transaction.cleanup.interval.ms'] = '1000'
  }
  // By default, a leader gives up as soon as the coordinator does, and never asks twice.
  if (!isMixGiven && random.chance(0.5))
    shape.config['add.partitions.to.txn.retry.backoff.max.ms'] = '500'
  // Brokers refuse the new protocol at level 0.
  const newest = level === 0 ? 'classic' : 'raising'
  const transactors: TransactorSpec[] = [
    { name: 'teller-0', protocol: newest },
    { name: 'teller-1', protocol: 'classic' },
    { name: 'visitor', protocol: random.pick([newest, 'classic', 'classic']), changesId: true },
  ]
  const isThin = draw.isThin ?? (!isMixGiven && random.chance(0.25))
  const replicas = drawReplicas(draw, isThin)
  const actions = transactors.flatMap((each) => drawWork(each, replicas.length, draw))
  const plans = actions.filter((action) => action.do === 'transact')
  if (!isMixGiven && random.chance(0.5)) actions.push(...drawDelays(draw))
  if (!isMixGiven && random.chance(0.25)) {
    for (const plan of plans) {
      plan.touches = fleeting.name
      plan.holdMs += round(random.exponential(500))
    }
    actions.push(...drawTopicLifetimes({ ...draw, topic: fleeting }))
  }
  if (isThin) {
    for (const plan of plans) plan.holdMs += round(random.exponential(500))
    actions.push(...drawOutages(replicas, draw))
  } else if (!isMixGiven && random.chance(0.5)) actions.push(...drawAimed(draw))
  const topic = { name: LEDGER, partitions: replicas.length, configs: {}, replicas }
  return { topic, transactors, actions, without: isThin ? losingData : [] }
}

/**
 * The first two partitions have the same leader, so that one request writes to both.
 *
 * @param isThin each partition has one replica, and so has no leader while that broker is away
 */
function drawReplicas({ shape, random }: Draw, isThin: boolean): number[][] {
  const factor = isThin ? 1 : Number(shape.config['default.replication.factor'])
  const some = () => someOf(upTo(shape.brokers, 1), factor, random)
  const shared = some()
  return random.chance(0.6) ? [shared, shared, some()] : [shared, shared]
}

/** Now and then, a process is replaced or dies. */
function drawWork(transactor: TransactorSpec, partitions: number, draw: Draw): Timed<Action>[] {
  const { name: producer, changesId = false } = transactor
  const { faultyMs, random } = draw
  const meanMs = changesId ? random.between(500, 1_500) : random.between(200, 800)
  return [...times({ faultyMs, meanMs, random })].flatMap((at): Timed<Action>[] => {
    const plan = drawPlan(upTo(partitions), !changesId, random)
    const transact: Timed<Action> = { at, do: 'transact', producer, ...plan }
    if (changesId) return [{ at, do: 'replaceTransactor', producer }, transact]
    if (random.chance(0.05)) return [{ at, do: 'replaceTransactor', producer }]
    return [random.chance(0.03) ? { at, do: 'killTransactor', producer } : transact]
  })
}

/** Some producers are so slow that their transaction times out. */
function drawPlan(all: number[], hasGroup: boolean, random: SeededRandom): TransactionPlan {
  const some = () => someOf(all, 1 + random.below(all.length), random)
  const commits = hasGroup && random.chance(0.5)
  const rounds = upTo(random.chance(0.05) ? 0 : 1 + random.below(roundsMax)).map(() => ({
    partitions: some(),
    batches: upTo(random.pick([1, 1, 2, 3])).map(() => 1 + random.below(3)),
    offsets: commits && random.chance(0.8) ? some() : [],
  }))
  const end = random.pick([
    'commit',
    'commit',
    'commit',
    'commit',
    'abort',
    'abort',
    'none',
  ] as const)
  const holdMs = random.chance(0.05) ? round(random.between(2_000, 9_000)) : 0
  const plan: TransactionPlan = { rounds, end, holdMs }
  // A message takes 0.3 ms in most seeds, and about 10 ms in the others.
  const scaleMs = random.pick([1, 1, 2, 20])
  if (random.chance(0.5)) plan.eagerMs = round(random.between(0, scaleMs))
  if (end !== 'none' && random.chance(0.5))
    plan.overtakeMs = round(random.between(-scaleMs, scaleMs / 2))
  if (random.chance(0.3)) plan.repeatMs = round(random.exponential(random.pick([2, 300])))
  return plan
}

/** The only replica of a partition is away for so long that open transactions end meanwhile. */
function drawOutages(replicas: number[][], { faultyMs, random }: Draw): Timed<Action>[] {
  const [node] = random.pick(replicas) as [number]
  const outages: Timed<Action>[] = []
  for (let at = random.between(2_000, 5_000); at < faultyMs; at += random.between(2_000, 5_000)) {
    const forMs = round(random.between(2_000, 7_000))
    outages.push({ at: round(at), do: 'kill', node, forMs })
    at += forMs
  }
  return outages
}

/** Leaders and coordinators of the transactions die, stand still or are cut off. */
function drawAimed({ faultyMs, random }: Draw): Timed<Action>[] {
  const meanMs = random.between(3_000, 8_000)
  const partitions = [
    ...upTo(2).flatMap((index) => [`${TRANSACTION_TOPIC}-${index}`, `${OFFSETS_TOPIC}-${index}`]),
    `${LEDGER}-0`,
  ]
  return [...times({ faultyMs, meanMs, random })].map((at) => ({
    at,
    do: random.pick(['kill', 'kill', 'pause', 'isolate'] as const),
    node: `leader of ${random.pick(partitions)}`,
    forMs: round(random.between(50, 5_000)),
  }))
}

/**
 * The markers or the verifications of a coordinator are late. If its partition moves meanwhile, its markers follow
 * those of its successor.
 */
function drawDelays({ shape, faultyMs, random }: Draw): Timed<Action>[] {
  const meanMs = random.between(1_500, 4_000)
  const factor = Number(shape.config['transaction.state.log.replication.factor'])
  return [...times({ faultyMs, meanMs, random })].flatMap((at): Timed<Action>[] => {
    const place = { topic: TRANSACTION_TOPIC, partition: random.below(2) }
    const node = `leader of ${place.topic}-${place.partition}`
    const what = random.pick(['WriteTxnMarkers', 'AddPartitionsToTxn answer'])
    const forMs = round(random.between(100, 4_000))
    const delay: Timed<Action> = { at, do: 'delay', node, what, forMs }
    if (what !== 'WriteTxnMarkers' || random.chance(0.3)) return [delay]
    const replicas = someOf(upTo(shape.brokers, 1), factor, random)
    return [
      delay,
      { at, do: 'reassign', ...place, replicas },
      { at: round(at + forMs / 2), do: 'electLeader', ...place },
    ]
  })
}
