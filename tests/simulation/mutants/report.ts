/**
 * `npm run mutants`: runs every mutant and prints which rule caught it, and after how many seeds.
 */
import Table from 'cli-table3'
import { Command } from 'commander'
import { whole } from '../runner/options.ts'
import { mutants } from './catalogue.ts'
import { enough, isCaught, type MutantOutcome, runMutant } from './run-mutant.ts'

type Options = { baseline: boolean; jobs: number; seeds: number; from: number }

const program = new Command('npm run mutants --')
  .description(
    'Plants known bugs, one at a time, and tells which rule of the simulation finds each.',
  )
  .argument('[words...]', 'only the mutants whose names contain one of these words')
  .option(
    '--baseline',
    'plays the same seeds with the original code, where all rules must hold',
    false,
  )
  .option('--jobs <n>', 'how many run at the same time', whole(1, 64), 2)
  .option('--seeds <n>', 'how many seeds each mutant gets at most', whole(1, 100_000), enough.most)
  .option('--from <n>', 'the first seed', whole(0, 2 ** 32 - 1), enough.from)
  .parse()
const options = program.opts<Options>()
const words = program.args

const wanted = mutants.filter(
  ({ name }) => words.length === 0 || words.some((some) => name.includes(some)),
)
const outcomes: MutantOutcome[] = []
const queue = [...wanted]

const seeds = { from: options.from, most: options.seeds }

function verdictOf(outcome: MutantOutcome): string {
  if (options.baseline) return outcome.rule === undefined ? 'holds' : 'BROKEN'
  if (isCaught(outcome)) return 'caught'
  return outcome.rule === undefined ? 'SURVIVED' : 'by another rule'
}

async function work(): Promise<void> {
  for (let mutant = queue.shift(); mutant !== undefined; mutant = queue.shift()) {
    const outcome = await runMutant(mutant, seeds, !options.baseline)
    outcomes.push(outcome)
    const { rule, seeds: tried, ms, words: message } = outcome
    const result = `${rule ?? '-'} after ${tried} seeds, ${(ms / 1000).toFixed(1)} s`
    console.error(`${verdictOf(outcome)}: ${mutant.name}: ${result} ${message.slice(0, 400)}`)
  }
}
await Promise.all(Array.from({ length: options.jobs }, work))

const table = new Table({
  head: ['mutant', 'expected', 'caught by', 'seeds', 's'],
  style: { head: [], border: [] },
})
for (const mutant of wanted) {
  const {
    rule,
    seeds: tried,
    ms,
  } = outcomes.find((outcome) => outcome.mutant.name === mutant.name)!
  table.push([mutant.name, mutant.rules[0], rule ?? 'survived', tried, (ms / 1_000).toFixed(1)])
}
console.log(table.toString())
process.exitCode = outcomes.every((outcome) =>
  options.baseline ? outcome.rule === undefined : isCaught(outcome),
)
  ? 0
  : 1
