/**
 * Plans a rebalance: brokers get about the same number of replicas, and then of preferred leaderships.
 * No partition loses a rack. A leadership moves by the order of the replicas, which copies nothing.
 */
import { UserError } from '../../../util/user-error.ts'
import {
  type ClusterSurvey,
  earlierFirst,
  type MovePlan,
  type PlacedPartition,
  partitionName,
  without,
} from './plan.ts'

type Row = { placed: PlacedPartition; to: number[]; isFixed: boolean }

type Kind = {
  holders(replicas: readonly number[]): readonly number[]
  mayTake(replicas: readonly number[], giver: number, taker: number): boolean
  handedOver(replicas: readonly number[], giver: number, taker: number): number[]
}

const leaderships: Kind = {
  holders: (replicas) => replicas.slice(0, 1),
  mayTake: (replicas, _, taker) => replicas.includes(taker),
  handedOver: (replicas, _, taker) => [taker, ...without(replicas, [taker])],
}

function replicasIn({ brokers }: ClusterSurvey): Kind {
  function inRackOf(id: number, others: readonly number[]): number {
    const rack = brokers.get(id)?.rack
    return rack ? others.filter((other) => brokers.get(other)?.rack === rack).length : 0
  }
  return {
    holders: (replicas) => replicas,
    mayTake(replicas, giver, taker) {
      const others = without(replicas, [giver])
      return !replicas.includes(taker) && inRackOf(taker, others) <= inRackOf(giver, others)
    },
    handedOver: (replicas, giver, taker) => replicas.map((id) => (id === giver ? taker : id)),
  }
}

/**
 * The first passes balance each topic, so that a new broker does not get only empty partitions. They
 * move only from above the mean to below it. Racks may forbid that, so the last pass takes any move.
 */
const passes = [
  { topicGapMin: 2, crossesMean: true },
  { topicGapMin: 1, crossesMean: true },
  { topicGapMin: -Infinity, crossesMean: false },
]

function evenOut(rows: readonly Row[], brokers: readonly number[], kind: Kind): void {
  const counts = new Map<number | string, number>()
  const count = (key: number | string) => counts.get(key) ?? 0
  function add({ placed }: Row, id: number, change: number): void {
    for (const key of [id, `${id} ${placed.topic}`]) counts.set(key, count(key) + change)
  }
  for (const row of rows) for (const id of kind.holders(row.to)) add(row, id, 1)
  const mean = brokers.reduce((sum, id) => sum + count(id), 0) / brokers.length

  function improve(row: Row, { topicGapMin, crossesMean }: (typeof passes)[number]): boolean {
    const ofTopic = (id: number) => count(`${id} ${row.placed.topic}`)
    let best: { giver: number; taker: number; gap: number } | undefined
    for (const giver of kind.holders(row.to)) {
      for (const taker of brokers) {
        const gap = count(giver) - count(taker)
        if (gap <= (best?.gap ?? 1)) continue
        if (crossesMean && (count(giver) <= mean || count(taker) >= mean)) continue
        if (ofTopic(giver) - ofTopic(taker) >= topicGapMin && kind.mayTake(row.to, giver, taker))
          best = { giver, taker, gap }
      }
    }
    if (best === undefined) return false
    row.to = kind.handedOver(row.to, best.giver, best.taker)
    add(row, best.giver, -1)
    add(row, best.taker, 1)
    return true
  }

  for (const pass of passes) {
    for (let hasMoved = true; hasMoved;) {
      hasMoved = false
      for (const row of rows) if (!row.isFixed && improve(row, pass)) hasMoved = true
    }
  }
}

const isMoving = ({ adding, removing }: PlacedPartition): boolean =>
  adding.length + removing.length > 0

const isUsable = ({ brokers }: ClusterSurvey, id: number): boolean =>
  brokers.get(id)?.isCordoned === false

/** The brokers that have replicas, but are down or cordoned. Their partitions stay as they are. */
export const unusableBrokers = (survey: ClusterSurvey): number[] =>
  [...new Set(survey.partitions.flatMap(({ replicas }) => replicas))].filter(
    (id) => !isUsable(survey, id),
  )

/** A move to a broker without a rack could put two replicas into one rack. Kafka's tool rejects that, too. */
function checkRacks({ brokers }: ClusterSurvey, ids: readonly number[]): void {
  const lacking = ids.filter((id) => !brokers.get(id)?.rack)
  if (lacking.length === 0 || lacking.length === ids.length) return
  throw new UserError(
    `broker ${lacking.join(', ')} has no rack, but others have; set its broker.rack, and restart it`,
  )
}

/** @throws UserError if a rack is unknown, or a move under way cannot end */
export function planRebalance(survey: ClusterSurvey): MovePlan {
  const usable = [...survey.brokers.keys()].filter((id) => isUsable(survey, id))
  checkRacks(survey, usable)
  const rows = survey.partitions.map((placed): Row => {
    const { leader, replicas, adding, removing } = placed
    if (isMoving(placed) && (leader < 0 || adding.some((id) => !survey.brokers.has(id)))) {
      throw new UserError(
        `the move of ${partitionName(placed)} waits for a broker that is down; start it, or cancel the move with kafka-reassign-partitions --cancel`,
      )
    }
    const isFixed = isMoving(placed) || leader < 0 || without(replicas, usable).length > 0
    return { placed, to: without(replicas, removing), isFixed }
  })
  // Metadata comes in any order, and a run should make the moves that its dry run has shown.
  usable.sort((a, b) => a - b)
  rows.sort(({ placed: a }, { placed: b }) =>
    a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1,
  )
  evenOut(rows, usable, replicasIn(survey))
  evenOut(rows, usable, leaderships)
  const moves = rows.flatMap(({ placed, to }) => {
    const { topic, partition, leader, replicas, adding } = placed
    const from = without(replicas, adding)
    const earlier = isMoving(placed) ? ('kept' as const) : undefined
    return from.join() === to.join() ? [] : [{ topic, partition, leader, from, to, earlier }]
  })
  return { moves: moves.sort(earlierFirst), leaderless: [] }
}
