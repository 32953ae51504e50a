/** Moves all replicas away from brokers, in portions. A new run continues an interrupted one. */

import { KafkaError } from '../../../transport/protocol/errors.ts'
import { chunksByWeight, chunksOf } from '../../../util/lists.ts'
import { sleep } from '../../../util/timers.ts'
import { UserError } from '../../../util/user-error.ts'
import type { Client } from '../client.ts'
import { registeredBrokers } from '../nodes.ts'
import {
  type ClusterSurvey,
  type MovePlan,
  newReplicas,
  type PlacedPartition,
  partitionName,
  planDrain,
  type ReplicaMove,
} from './plan.ts'
import {
  checkSeesAll,
  cordon,
  currentReassignments,
  sizesAt,
  startMoves,
  surveyCluster,
} from './requests.ts'
import { createThrottles } from './throttles.ts'

/** @property bytes of all its new replicas together */
type SizedMove = ReplicaMove & { bytes: number }

export type DrainPlan = Omit<MovePlan, 'moves'> & { moves: SizedMove[]; survey: ClusterSurvey }

export type DrainProgress = {
  moved: number
  partitions: number
  copiedBytes: number
  bytes: number
  /** Brokers that the moves under way wait for. */
  down: number[]
}

export type MoveOptions = {
  /** Bytes per second. */
  throttle: number | undefined
  onProgress(progress: DrainProgress): void
}

type Mover = MoveOptions & {
  throttles: ReturnType<typeof createThrottles>
  plan(survey: ClusterSurvey): MovePlan
  /** Whether the metadata of a partition shows the end of its move. */
  hasEnded(now: PlacedPartition, move: ReplicaMove): boolean
}

/** A list of throttled replicas has at most 32,767 characters. */
const PORTION_PARTITIONS_MAX = 250
/** Large partitions move a few at a time, so that each is complete soon. */
const PORTION_BYTES = 2 ** 30
const PORTION_PARTITIONS_MIN = 8
const SIZES_MAX = 2_000
const POLL_MS_MIN = 20
const POLL_MS_MAX = 1_000

export const bytesToMove = (moves: readonly SizedMove[]): number =>
  moves.reduce((sum, { bytes }) => sum + bytes, 0)

/** Changes nothing. @throws UserError if the brokers cannot be drained */
export async function prepareDrain(client: Client, brokers: readonly number[]): Promise<DrainPlan> {
  const [survey, registered] = await Promise.all([surveyCluster(client), registeredBrokers(client)])
  const isUsed = (id: number) => survey.partitions.some(({ replicas }) => replicas.includes(id))
  const unknown = brokers.find((id) => registered?.includes(id) === false && !isUsed(id))
  if (unknown !== undefined) {
    throw new UserError(`there is no broker ${unknown}; samsa nodes lists the brokers`)
  }
  for (const id of brokers) if (survey.brokers.has(id)) await checkSeesAll(client, id, survey)
  return sizedPlan(client, survey, (now) => planDrain(now, brokers))
}

export async function sizedPlan(client: Client, survey: ClusterSurvey, plan: Mover['plan']) {
  const { moves, leaderless } = plan(survey)
  const sizes = new Map<string, number>()
  const queryLeader = async ([leader, led]: [number, ReplicaMove[]]) => {
    for (const portion of chunksOf(led, SIZES_MAX)) {
      const found = await sizesAt(client, leader, portion)
      if (found === undefined) return
      for (const [name, bytes] of found) sizes.set(name, bytes)
    }
  }
  await Promise.all([...Map.groupBy(moves, ({ leader }) => leader)].map(queryLeader))
  const sized = (move: ReplicaMove): SizedMove => ({
    ...move,
    bytes: (sizes.get(partitionName(move)) ?? 0) * newReplicas(move).length,
  })
  return { moves: moves.map(sized), leaderless, survey }
}

const isFullPortion = (count: number, bytes: number): boolean =>
  count >= PORTION_PARTITIONS_MAX || (bytes >= PORTION_BYTES && count >= PORTION_PARTITIONS_MIN)

async function watch(client: Client, portion: SizedMove[], report: (progress: Reached) => void) {
  for (let waitMs = POLL_MS_MIN; ; waitMs = Math.min(2 * waitMs, POLL_MS_MAX)) {
    await sleep(client.clock, waitMs)
    const moving = await currentReassignments(client)
    const open = portion.filter((move) => moving.has(partitionName(move)))
    if (open.length === 0) return
    const moved = portion.length - open.length
    const reached: Reached = {
      moved,
      copiedBytes: bytesToMove(portion) - bytesToMove(open),
      down: [],
    }
    const queryBroker = async (id: number) => {
      const copies = open.filter((move) => newReplicas(move).includes(id))
      const sizes = await sizesAt(client, id, copies)
      if (sizes === undefined) reached.down.push(id)
      for (const move of copies) {
        const size = sizes?.get(partitionName(move)) ?? 0
        reached.copiedBytes += Math.min(size, move.bytes / newReplicas(move).length)
      }
    }
    await Promise.all([...new Set(open.flatMap(({ to }) => to))].map(queryBroker))
    report(reached)
  }
}

type Reached = Omit<DrainProgress, 'partitions' | 'bytes'>

/** Surveys the cluster again, because it may have got new partitions meanwhile. */
function planRest(
  client: Client,
  { plan, hasEnded }: Mover,
  moved: ReadonlyMap<string, ReplicaMove>,
) {
  return client.retrying(async () => {
    const survey = await surveyCluster(client)
    const left = survey.partitions.find((each) => {
      const move = moved.get(partitionName(each))
      return move !== undefined && !hasEnded(each, move)
    })
    if (left === undefined) return sizedPlan(client, survey, plan)
    // Repeat the survey, since that broker's metadata may not show the end of the move yet.
    throw new KafkaError(
      'REPLICA_NOT_AVAILABLE',
      `the move of ${partitionName(left)} was cancelled`,
    )
  })
}

export async function runMoves(client: Client, first: DrainPlan, mover: Mover) {
  const { throttle, throttles, onProgress } = mover
  const moved = new Map<string, ReplicaMove>()
  let movedBytes = 0
  let plan = first
  while (plan.moves.length > 0) {
    const partitions = moved.size + plan.moves.length
    const bytes = movedBytes + bytesToMove(plan.moves)
    const report = (now: Reached) => {
      const copiedBytes = movedBytes + now.copiedBytes
      onProgress({ ...now, moved: moved.size + now.moved, partitions, copiedBytes, bytes })
    }
    for (const portion of chunksByWeight(plan.moves, ({ bytes }) => bytes, isFullPortion)) {
      report({ moved: 0, copiedBytes: 0, down: [] })
      if (throttle !== undefined) await throttles.set(portion, plan.survey.brokers.keys(), throttle)
      await startMoves(client, portion)
      await watch(client, portion, report)
      for (const move of portion) moved.set(partitionName(move), move)
      movedBytes += bytesToMove(portion)
    }
    plan = await planRest(client, mover, moved)
  }
  const { survey, leaderless } = plan
  const topics = [...new Set(survey.partitions.map(({ topic }) => topic))]
  const removal = await throttles.remove(topics, survey.brokers.keys())
  return { moved: moved.size, bytes: movedBytes, survey, leaderless, throttles: removal }
}

export async function drainBrokers(
  client: Client,
  first: DrainPlan,
  { brokers, ...options }: MoveOptions & { brokers: readonly number[] },
) {
  const cordoned: number[] = []
  for (const id of brokers) {
    if (first.survey.brokers.has(id) && (await cordon(client, id))) cordoned.push(id)
  }
  const { survey, ...done } = await runMoves(client, first, {
    ...options,
    throttles: createThrottles(client, brokers),
    plan: (now) => planDrain(now, brokers),
    hasEnded: ({ replicas }) => !replicas.some((id) => brokers.includes(id)),
  })
  return { ...done, cordoned, running: brokers.filter((id) => survey.brokers.has(id)) }
}
