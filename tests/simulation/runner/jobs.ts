/** The work that a thread can do. This file is the entry of the simulation's bundle. */
import { compareCosts } from '../checkers/cost.ts'
import { play } from '../simulate.ts'
import { playOnHarness, type Scenario } from '../world/harness.ts'
import type { Script } from '../world/script.ts'
import { outcomeOf } from './outcome.ts'
import { shrink } from './shrink.ts'

export const jobs = {
  script: (script: Script) => outcomeOf(play(script)),
  async scenario(name: string) {
    // esbuild bundles every file that fits this pattern.
    const { scenario } = (await import(`../scenarios/${name}.ts`)) as { scenario: Scenario }
    return outcomeOf(playOnHarness(scenario))
  },
  /** @returns the violation, if there is one */
  costs: (): Promise<string | undefined> =>
    compareCosts(() => {}).then(
      () => undefined,
      (why: Error) => why.message,
    ),
  shrink: (script: Script) => shrink(script, () => {}),
}

export type Jobs = typeof jobs
