/**
 * The result of a history as plain data, since errors lose their class on the way between threads.
 */

import { Violation } from '../checkers/violation.ts'
import type { Failure, Result, Summary } from '../simulate.ts'

export type Outcome = Summary & {
  realMs: number
  failure?: Omit<Failure, 'why'> & {
    /** The broken rule. Undefined if a node or the simulation itself failed. */
    rule: string | undefined
    message: string
    stack: string | undefined
  }
}

/** @param playing the running history */
export async function outcomeOf(playing: Promise<Result>): Promise<Outcome> {
  const began = performance.now()
  const { failure, ...summary } = await playing
  const realMs = Math.round(performance.now() - began)
  if (failure === undefined) return { ...summary, realMs }
  const { why, ...rest } = failure
  const rule = why instanceof Violation ? why.rule : undefined
  return { ...summary, realMs, failure: { ...rest, rule, message: why.message, stack: why.stack } }
}
