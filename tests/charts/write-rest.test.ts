/** Walks the chart of resting writes at its host. Each step causes one event, and the states must agree. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createRests } from '../../actors/overload/rests.ts'
import { type WriteRestEvent, writeRest } from '../../machines/write-rest.ts'
import { fakeClock } from '../support/clock.ts'
import { pureChart } from './chart.ts'
import { coverageOf } from './coverage.ts'

const pure = pureChart(writeRest, undefined)
const coverage = coverageOf('write rest', writeRest, {
  'writeRest *': 'a table runs no actions, and throws instead',
})

// biome-ignore format: one path in a line
const paths: WriteRestEvent['type'][][] = [
  ['calmTurn', 'readerBehind', 'floodedTurn', 'floodedTurn', 'calmTurn'],
  ['floodedTurn', 'readerBehind', 'readerBehind', 'shortTurn', 'readerBehind', 'calmTurn'],
  ['floodedTurn', 'readerBehind', 'floodedTurn', 'calmTurn', 'floodedTurn', 'restOver', 'calmTurn'],
  ['floodedTurn', 'readerBehind', 'floodedTurn', 'readerBehind', 'restOver', 'readerBehind', 'floodedTurn'],
]

for (const path of paths) {
  test(`the writes meet ${path.join(', ')}`, async () => {
    const clock = fakeClock()
    let [workMs, ends] = [0, 0]
    const monotonic = () => clock.monotonic() + workMs
    const rests = createRests({ ...clock, monotonic }, () => ends++)
    const turn = (ms: number, isFlooded: boolean) => () => {
      workMs += ms
      rests.afterTurn(isFlooded)
    }
    const causes = {
      calmTurn: turn(20, false),
      floodedTurn: turn(20, true),
      shortTurn: turn(1, true),
      readerBehind: rests.expectReader,
      restOver: () => clock.advance(10),
    }
    let { snapshot } = pure.initial()
    coverage.paths++
    for (const type of path) {
      await causes[type]()
      const move = pure.next(snapshot, { type })
      snapshot = move.snapshot
      coverage.steps++
      coverage.took(move.taken)
      coverage.reached(snapshot)
      assert.is(rests.state(), snapshot.value, type)
    }
    await clock.advance(100)
    assert.is(ends, path.includes('restOver') ? 1 : 0)
  })
}

test('every step of the chart is covered', () => coverage.report())

test.run()
