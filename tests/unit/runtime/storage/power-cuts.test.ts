/**
 * Records that a log has flushed survive any power cut, and records that come back with them were
 * once in the log. The test runs random steps on a simulated disk that may lose any subset of
 * unsynced writes and names, with kills and clean stops in between (S2, S7, S14, S20, P6, P14, I4).
 * If a run fails, it prints its last steps. `SEED=n npx tsx tests/unit/runtime/storage/power-cuts.test.ts` repeats
 * it.
 */
import { test } from 'uvu'
import { seededRandom } from '../../../support/random.ts'
import { beginLogLife, steps } from './log-life.ts'

/** In these, a log once lost a producer (I1), kept an old one (I4) or used an old index. */
const foundBugs = [114, 132, 968]
/** In these, the log start moved during a cleaning, and a power cut lost a producer (I1). */
const startsDuringCleaning = [120, 183, 384, 453, 637]
/** In these, a power cut after a roll left an old index, or lost the name of a synced snapshot. */
const cutsAfterRoll = [155, 534]
/** From this seed on, idle logs are closed, too. */
const firstClosingSeed = 2_000
/** From this seed on, most syncs go to the journal (S32). */
const firstJournalSeed = 10_000
const seeds = process.env['SEED']
  ? [Number(process.env['SEED'])]
  : [
      ...Array.from({ length: 38 }, (_, index) => index + 1),
      ...Array.from({ length: 12 }, (_, index) => firstClosingSeed + index),
      ...Array.from({ length: 20 }, (_, index) => firstJournalSeed + index),
      ...foundBugs,
      ...cutsAfterRoll,
      ...startsDuringCleaning,
    ]

const stepsPerLife = 120

type Step = keyof typeof steps

/** How often each step occurs in about a hundred steps. */
const weights: Partial<Record<Step, number>> = {
  append: 45,
  roll: 7,
  flush: 10,
  checkpointRecoveryPoints: 4,
  checkpointLogStarts: 4,
  truncate: 4,
  advanceStart: 4,
  emptyLog: 1,
  clean: 5,
  wait: 6,
  cutPower: 4,
  kill: 2,
  stop: 1,
}
const deckOf = (of: typeof weights) =>
  Object.entries(of).flatMap(([step, count]) => Array<Step>(count).fill(step as Step))
const closingWeights = { ...weights, closeIdle: 15, checkpointDirs: 3 }
const journalWeights = { ...closingWeights, closeIdle: 3, roll: 3, flush: 2, sync: 30, cutPower: 7 }

async function runSteps(seed: number, policy: 'delete' | 'compact') {
  const chance = seededRandom(seed)
  const hasJournal = seed >= firstJournalSeed
  const deck = deckOf(
    hasJournal ? journalWeights : seed < firstClosingSeed ? weights : closingWeights,
  )
  const life = await beginLogLife(chance, [policy], hasJournal)
  // The histories that once found a bug stay as they were.
  life.cleansUnsynced = !foundBugs.includes(seed)
  const history: string[] = []
  try {
    for (let left = stepsPerLife; left > 0; left--) {
      const step = chance.pick(deck)
      history.push(`${life.log.startOffset()}..${life.log.endOffset()} ${step}`)
      await steps[step](life)
    }
  } catch (error) {
    console.log(history.slice(-30).join('\n'))
    throw error
  }
}

for (const seed of seeds) {
  for (const policy of ['delete', 'compact'] as const) {
    test(`cleanup.policy=${policy} (SEED=${seed})`, () => runSteps(seed, policy))
  }
}

test.run()
