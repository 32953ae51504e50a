/** Walks the controller chart at its host, with and without periodic tasks. */
import { test } from 'uvu'
import { controller } from '../../machines/controller.ts'
import { listenToGuards } from './chart.ts'
import { adapterOf, type Intervals } from './controller-adapter.ts'
import { coverageOf } from './coverage.ts'
import { walk } from './walk.ts'

const starts: Record<string, Intervals> = {
  'with periodic tasks': {
    idleIntervalMs: 500,
    balanceIntervalMs: 2_000,
    uncleanIntervalMs: 3_000,
    tokenIntervalMs: 3_700,
  },
  'without periodic tasks': {
    idleIntervalMs: 0,
    balanceIntervalMs: 0,
    uncleanIntervalMs: 0,
    tokenIntervalMs: 0,
  },
}

listenToGuards(controller)
const coverage = coverageOf('controller', controller)

for (const [name, intervals] of Object.entries(starts)) {
  test(`${name}: the controller takes every planned path of its chart`, () =>
    walk(controller, adapterOf(name, intervals), coverage))
}

test('every step of the chart is covered', () => coverage.report())

test.run()
