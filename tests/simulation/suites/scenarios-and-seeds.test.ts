import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { repeats } from '../../support/run.ts'
import { otherScenarios, testScenarios } from './scenarios.ts'
import { allSeeds, ciSeeds, firstSeeds, scriptOfSeed, testSeeds } from './seeds.ts'
import { threadOfSuite } from './thread.ts'

/** The kinds of actions and their variants, also of the actions within a race. */
const kindsOf = (action: object): string[] =>
  Object.entries(action).flatMap(([key, value]) => {
    if (typeof value === 'object' && value !== null) return kindsOf(value)
    return 'do' in action && /^(do|story|how|of)$/.test(key) ? `${action.do} ${value}` : []
  })

function partsOf(seed: number): string[] {
  const { actions, workload, network, shape } = scriptOfSeed(seed)
  return [
    ...new Set(kindsOf(actions)),
    ...Object.keys(shape.config ?? {}),
    ...Object.entries(network).flatMap(([fault, rate]) => (rate > 0 ? fault : [])),
    ...Object.keys(workload),
    ...workload.topics.map(({ name }) => `topic ${name}`),
    ...workload.groups.map(({ id }) => `group ${id}`),
    shape.link ?? (shape.nats ? `${shape.nats.servers ?? 2} NATS servers` : 'simulated link'),
    shape.platform ?? 'linux',
  ]
}

test('the seeds of CI draw every kind of fault, workload, link and disk that all seeds draw', () => {
  const drawn = new Set([...firstSeeds, ...ciSeeds].flatMap(partsOf))
  for (const seed of allSeeds) {
    const missing = partsOf(seed).filter((part) => !drawn.has(part))
    assert.equal(missing, [], `add a seed such as ${seed} to ciSeeds`)
  }
})

const thread = threadOfSuite()
testScenarios(thread, otherScenarios)
testSeeds(thread, ciSeeds)
testSeeds(thread, repeats ? [1, 2, 3, 4] : [1], { migration: true })

test.run()
