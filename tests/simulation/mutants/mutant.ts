/**
 * A mutant is a deliberate bug: one or two functions of the production code are replaced while the
 * file is loaded into a separate thread. The production code does not know of it. Each mutant breaks a
 * rule, and the simulation must name this rule.
 */
import type { FaultMix } from '../draw/draw.ts'
import type { SimulationOptions } from '../simulate.ts'

/** An id of invariants.md, or the words of one expectation in the mutant's scenario. */
export type Rule = `${string}${number}` | `scenario: ${string}`

export type Mutant = {
  name: string
  /** The rules that may catch it. The first one is the rule that the mutant breaks on purpose. */
  rules: readonly [Rule, ...Rule[]]
  patches: readonly Change[]
  /**
   * How to provoke the bug: with seeds, each played once or twice, with a named scenario, or with a
   * comparison of costs.
   */
  run: MutantRun | { twice: MutantRun } | { scenario: string } | { costs: true }
}

/** Replaces a function, so that the mutant stays valid when the text of the function changes. */
export type Change = {
  /** The path from the root of the repository. */
  file: string
  /** The function. The file declares it once, with `function` or `const`, at any depth. */
  name: string
  /** An expression for the new function. It can call the old one as `original`. */
  by: string
}

export type MutantRun = Omit<SimulationOptions, 'seed' | 'onTrace'>

/** @param by an expression for the new function, which can call the old one as `original` */
export const instead = (file: string, name: string, by: string): Change[] => [{ file, name, by }]

export const calm: FaultMix = {
  meanMs: {},
  lossRate: 0,
  repeatRate: 0,
  delayMs: 0.3,
  stallRate: 0,
}

/** @param meanMs between two faults of a kind */
export const restless = (meanMs: FaultMix['meanMs'], more: Partial<FaultMix> = {}): FaultMix => ({
  ...calm,
  ...more,
  meanMs,
})

/** Three nodes that are both broker and controller. */
export const settled = { brokers: 3, controllers: 0 } as const
