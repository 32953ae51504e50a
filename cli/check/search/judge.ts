/** Judges the output of a run with a fault. */

import type { Finding } from '../common/types.ts'
import type { Baseline } from '../learn/learn.ts'
import { compare } from '../output/compare.ts'
import { inWords, type Output } from '../output/items.ts'
import type { Difference } from '../output/matching.ts'
import type { Check, Run } from '../run/run.ts'
import { explain, type Wrong } from './explain.ts'
import type { Planned } from './plan.ts'

export type Outcome =
  | { type: 'notTried'; why: string }
  | { type: 'right'; hasDuplicates: boolean; note?: string }
  | { type: 'unclear'; why: string }
  | { type: 'wrong'; finding: Finding }

type Judged = { fault: Planned; baseline: Baseline; known: readonly string[] }

export const differencesOf = ({ expected }: Baseline, output: Output): Difference[] =>
  [...expected].map(([topic, each]) => compare(topic, each, output.get(topic) ?? each.initial))

export const isComplete = (differences: readonly Difference[]): boolean =>
  differences.every(({ lost }) => lost.length === 0)

/** Stops the application, and reads what it has left. */
async function finalOutput(run: Run, baseline: Baseline): Promise<Output> {
  const isMissing = !isComplete(differencesOf(baseline, await run.readOutput(true)))
  // It may still hold records, and write them when it is told to end.
  await run.stop(isMissing ? 'SIGTERM' : 'SIGKILL')
  return run.readOutput()
}

export async function judge(
  check: Check,
  run: Run,
  trial: Judged,
  isStuck: boolean,
): Promise<Outcome> {
  const { baseline, fault } = trial
  const { journal, app } = run
  const diagnosis = isStuck ? await run.diagnosis() : undefined
  const printed = isStuck ? app.lastOutput() : ''
  const events = [...journal.events]
  const output = await finalOutput(run, baseline)
  const differences = differencesOf(baseline, output)
  const all = <Key extends Exclude<keyof Difference, 'isCompared'>>(key: Key) =>
    differences.flatMap((each) => each[key]) as Difference[Key]
  const found = (wrong: Wrong): Outcome => ({
    type: 'wrong',
    finding: explain(wrong, { ...trial, events, producer: journal.producer }),
  })
  const [[lost], [doubled], [swapped]] = [all('lost'), all('doubled'), all('swapped')]
  const minds = check.settings.expect === 'exactly-once'

  const [unexpected] = differences.flatMap((each) => (each.lost.length > 0 ? each.unexpected : []))
  const added = [...output].flatMap(([topic, items]) =>
    baseline.expected.has(topic) ? [] : items.slice(baseline.setup.get(topic)?.length),
  )
  const setAside = [...all('unexpected'), ...added]
  if (lost !== undefined && isStuck)
    return found({ kind: 'stuck', items: [lost], diagnosis, printed })
  if (lost !== undefined && unexpected !== undefined)
    return { type: 'unclear', why: `it writes ${inWords(unexpected)}, but not ${inWords(lost)}` }
  if (lost !== undefined) {
    if (setAside.length < all('lost').length) return found({ kind: 'lost', items: [lost] })
    const note = `after an error, records go to ${setAside[0]?.topic} instead, and do not count as lost`
    return { type: 'right', hasDuplicates: doubled !== undefined, note }
  }
  // Without input in Kafka, an application cannot know where it was before a restart.
  const mustRepeat =
    baseline.input.length === 0 && events.filter(({ kind }) => kind === 'start').length > 1
  if (doubled !== undefined && minds && !mustRepeat)
    return found({ kind: 'duplicated', items: doubled })
  // Any producer goes on with later batches after a final error. Brokers also accept the second batch of a
  // new idempotent producer before its first.
  const mayReorder =
    fault.name === 'final-error' ||
    (/error|sigterm/.test(fault.name) && journal.producer.isIdempotent)
  if (swapped !== undefined && !mayReorder) return found({ kind: 'reordered', items: swapped })
  // It may be a running total that has counted something twice.
  const [surplus] = all('unexpected')
  if (surplus !== undefined && minds)
    return { type: 'unclear', why: `it also writes ${inWords(surplus)}` }
  const note = 'it reads no input from Kafka, so duplicates after a restart were allowed'
  return { type: 'right', hasDuplicates: doubled !== undefined, ...(minds && doubled && { note }) }
}
