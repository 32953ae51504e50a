/**
 * Walks the group chart at a group coordinator: with dynamic members, with static ones, and with
 * groups that another coordinator left in the log.
 */
import { test } from 'uvu'
import { group } from '../../machines/group.ts'
import { listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { adapterOf } from './group-adapter.ts'
import type { Start } from './group-world.ts'
import { walk } from './walk.ts'

const empty: Omit<Start, 'name'> = { isStatic: false, loaded: 0, sizeMax: 100 }
const starts: Start[] = [
  { ...empty, name: 'dynamic members' },
  { ...empty, name: 'static members', isStatic: true },
  { ...empty, name: 'a group from the log', loaded: 2 },
  { ...empty, name: 'a crowded group', loaded: 2, sizeMax: 1 },
]

listenToGuards(group)
const coverage = coverageOf('group', group)

for (const start of starts) {
  test(`${start.name}: the coordinator takes every planned path of the chart`, () =>
    walk(group, adapterOf(start), coverage))
}

test('every step of the chart is covered', () => coverage.report())

test.run()
