/** The plan of `samsa nodes rebalance`. */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { planRebalance, unusableBrokers } from '../../../../runtime/client/drain/balance.ts'
import {
  type ClusterSurvey,
  newReplicas,
  partitionName,
} from '../../../../runtime/client/drain/plan.ts'

/** Broker N has the Nth rack. */
const surveyOf = (racks: (string | null)[], topics: Record<string, number[][]>): ClusterSurvey => ({
  brokers: new Map(racks.map((rack, at) => [at + 1, { rack, isCordoned: false }])),
  partitions: Object.entries(topics).flatMap(([topic, all]) =>
    all.map((replicas, partition) => ({
      ...{ topic, partition, replicas },
      ...{ leader: replicas[0]!, adding: [], removing: [] },
    })),
  ),
})

const onThree = (partitions: number) =>
  Array.from({ length: partitions }, (_, at) => [0, 1, 2].map((step) => 1 + ((at + step) % 3)))

function balanced(survey: ClusterSurvey): ClusterSurvey {
  const targets = new Map(planRebalance(survey).moves.map((move) => [partitionName(move), move.to]))
  const partitions = survey.partitions.map((each) => ({
    ...each,
    replicas: targets.get(partitionName(each)) ?? each.replicas,
  }))
  return { ...survey, partitions }
}

const countsOf = ({ brokers, partitions }: ClusterSurvey, places = Infinity) =>
  [...brokers.keys()].map(
    (id) => partitions.filter(({ replicas }) => replicas.slice(0, places).includes(id)).length,
  )

test('a fourth broker gets a quarter of each topic, and no other broker copies anything', () => {
  const survey = surveyOf(Array(4).fill(null), { offsets: onThree(48), orders: onThree(12) })
  const { moves } = planRebalance(survey)
  assert.equal(moves.flatMap(newReplicas), Array(45).fill(4))
  assert.is(moves.filter(({ topic, to }) => topic === 'orders' && to.includes(4)).length, 9)
  assert.equal(countsOf(balanced(survey)), [45, 45, 45, 45])
  assert.equal(countsOf(balanced(survey), 1), [15, 15, 15, 15])
})

test('a new broker relieves only its own rack, if each partition needs all racks', () => {
  assert.equal(countsOf(balanced(surveyOf([...'abca'], { orders: onThree(12) }))), [6, 12, 12, 6])
})

test('a new broker without a rack is rejected if the others have one', () => {
  assert.throws(() => planRebalance(surveyOf([...'abc', null], {})), /broker 4 has no rack/)
})

test('partitions with a replica on a broker that is down stay', () => {
  const survey = surveyOf([null, null], { orders: Array(4).fill([1, 3]) })
  assert.equal([planRebalance(survey).moves, unusableBrokers(survey)], [[], [3]])
})

test('any cluster keeps its racks and replication factors, and needs no second plan', async () => {
  const lists = fc.array(fc.shuffledSubarray([1, 2, 3, 4], { minLength: 1 }), { maxLength: 30 })
  const racks = fc.array(fc.constantFrom(...'abc'), { minLength: 4, maxLength: 7 })
  const property = fc.property(racks, fc.record({ a: lists, b: lists }), (named, topics) => {
    const racksOf = (ids: readonly number[]) => new Set(ids.map((id) => named[id - 1])).size
    const survey = surveyOf(named, topics)
    for (const { from, to } of planRebalance(survey).moves) {
      assert.is(new Set(to).size, from.length)
      assert.ok(racksOf(to) >= racksOf(from))
    }
    assert.equal(planRebalance(balanced(survey)).moves, [])
    const counts = countsOf(balanced(surveyOf(Array(named.length).fill(null), topics)))
    assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, counts.join())
  })
  await fc.assert(property, { seed: 74, numRuns: 200 })
})

test.run()
