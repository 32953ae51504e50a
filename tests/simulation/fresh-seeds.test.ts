/**
 * Plays many seeds. None of them may break a rule. CI always plays the same ones, so that its result
 * does not depend on chance. Otherwise they are new each time, for three minutes.
 *
 * `SEED=N` sets the first seed, `SEEDS_S=N` the duration in seconds.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { drawScript } from './draw/draw.ts'
import { createPool } from './runner/pool.ts'
import type { Told } from './runner/told.ts'

const isCi = process.env['CI'] === 'true'
const countInCi = 100
const base = Number(process.env['SEED'] ?? (isCi ? 1 : Date.now() % 1_000_000_000))
const realMsMax = Number(process.env['SEEDS_S'] ?? 180) * 1_000

test(`many seeds break no rule (SEED=${base})`, async () => {
  const startedAt = performance.now()
  const results: Told[] = []
  const goesOn = () =>
    isCi ? results.length < countInCi : performance.now() - startedAt < realMsMax
  function* scripts() {
    for (let seed = base; ; seed++) yield drawScript({ seed, faultyMs: 20_000 })
  }
  await createPool(1).run(scripts(), (one) => {
    results.push(one)
    return one.failure === undefined && goesOn()
  })
  const hours = results.reduce((sum, { simulatedMs }) => sum + simulatedMs, 0) / 3_600_000
  console.log(`TOLD ${results.length} seeds from SEED=${base}, ${hours.toFixed(1)} h simulated`)
  for (const { seed, failure } of results) {
    const replay = `npm run simulate -- --seed ${seed} --faulty 20`
    assert.ok(failure === undefined, `${failure?.message}\n${replay}`)
  }
})

test.run()
