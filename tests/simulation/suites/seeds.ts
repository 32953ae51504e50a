/**
 * Plays the seeds from 1 to 100, and none of them may break a rule. They are always the same, so
 * that the result does not depend on chance. `npm run simulate` plays fresh ones.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { drawScript } from '../draw/draw.ts'
import type { Thread } from '../runner/thread.ts'

const FAULTY_SECONDS = 20
export const allSeeds = Array.from({ length: 100 }, (_, index) => index + 1)

/** These play on the Node that runs the tests, which may be the oldest that Samsa supports. */
export const firstSeeds = [22]
/** `.ci/run` also plays these. Together they have every kind of fault and workload that all seeds have. */
export const ciSeeds = [16, 17, 20, 21, 23, 44, 61, 66, 69, 79, 91]
/** `npm run test:all` adds these. */
export const moreSeeds = allSeeds.filter((seed) => ![...firstSeeds, ...ciSeeds].includes(seed))

export const scriptOfSeed = (seed: number, migration = false) =>
  drawScript({ seed, faultyMs: FAULTY_SECONDS * 1_000, migration })

export function testSeeds(
  thread: () => Thread,
  chosen: readonly number[],
  { migration = false } = {},
): void {
  for (const seed of chosen) {
    test(`${migration ? 'migration' : 'seed'} ${seed} breaks no rule`, async () => {
      const script = scriptOfSeed(seed, migration)
      const { failure } = await thread().run('script', script)
      const replay = `npm run simulate -- --seed ${seed} --faulty ${FAULTY_SECONDS}${migration ? ' --migration' : ''}`
      assert.ok(failure === undefined, `${failure?.message}\n${replay}`)
    })
  }
}
