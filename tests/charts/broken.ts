/**
 * Tests the walks themselves. A walk must fail if the actor leaves an effect out, swaps two, or
 * performs a wrong one, or if its chart decides differently.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { AnyStateMachine } from 'xstate'
import { forgetShared } from '../../actors/hosting/host-chart.ts'
import { listenToGuards } from './chart.ts'
import { type Coverage, coverageOf } from './coverage.ts'
import { type Plan, planOf } from './plan.ts'
import { type Adapter, type World, walk } from './walk.ts'

type Action = (...of: unknown[]) => void
export type Actions = Readonly<Record<string, Action>>
type Guards = Readonly<Record<string, () => boolean>>
type Provided = { actions: Actions; guards?: Guards }

/** Changes what a host provides to its chart, as a bug would. */
type Bug = (provided: Provided) => Provided

/** `failure` matches the message that the walk reports. */
type Broken = { bug: Bug; failure: string }

export const broken = (patch: (actions: Actions) => Actions): Bug => {
  return (of) => ({ ...of, actions: { ...of.actions, ...patch(of.actions) } })
}
export const decides = (guards: Guards): Bug => {
  return (of) => ({ ...of, guards: { ...of.guards, ...guards } })
}

/** All actors that are created during `play` have the bug. */
export async function withBug<T>(
  machine: AnyStateMachine,
  bug: Bug,
  play: () => Promise<T>,
): Promise<T> {
  const { provide } = machine
  machine.provide = (of) => provide.call(machine, bug(of as unknown as Provided) as never)
  forgetShared(machine)
  try {
    return await play()
  } finally {
    machine.provide = provide
    forgetShared(machine)
  }
}

async function complaintOf<W extends World>(
  machine: AnyStateMachine,
  adapterOf: (coverage: Coverage) => Adapter<W>,
  plan: Plan,
  bug: Bug,
): Promise<string> {
  const coverage = coverageOf('a broken actor', machine)
  try {
    await withBug(machine, bug, () => walk(machine, adapterOf(coverage), coverage, plan))
    return 'nothing'
  } catch (error) {
    return (error as Error).message
  }
}

export function detects<W extends World>(
  machine: AnyStateMachine,
  adapterOf: (coverage: Coverage) => Adapter<W>,
  all: Readonly<Record<string, Broken>>,
): void {
  listenToGuards(machine)
  // Every broken actor claims to follow the same chart, so one plan serves all.
  const plan = planOf(adapterOf(coverageOf('planned steps', machine)))
  for (const [name, { bug, failure }] of Object.entries(all)) {
    test(`the walk of the ${machine.id} detects ${name}`, async () =>
      assert.match(await complaintOf(machine, adapterOf, plan, bug), failure))
  }
}
