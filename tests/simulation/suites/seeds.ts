/**
 * Plays the seeds from 1 to 100, and none of them may break a rule. They are always the same, so
 * that the result does not depend on chance. `npm run simulate` plays fresh ones.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { drawScript } from '../draw/draw.ts'
import { threadOfSuite } from './part.ts'

const FAULTY_SECONDS = 20
const seeds = Array.from({ length: 100 }, (_, index) => index + 1)

/** `npm test` plays only these. */
export const firstSeeds = seeds.slice(0, 2)
export const otherSeeds = seeds.slice(firstSeeds.length)

export function testSeeds(chosen: readonly number[], migration = false): void {
  const thread = threadOfSuite()
  for (const seed of chosen) {
    test(`seed ${seed} breaks no rule`, async () => {
      const script = drawScript({ seed, faultyMs: FAULTY_SECONDS * 1_000, migration })
      const { failure } = await thread().run('script', script)
      const replay = `npm run simulate -- --seed ${seed} --faulty ${FAULTY_SECONDS}${migration ? ' --migration' : ''}`
      assert.ok(failure === undefined, `${failure?.message}\n${replay}`)
    })
  }
  test.run()
}
