/** The command line of `npm test`. */
import { availableParallelism } from 'node:os'
import { Command, InvalidArgumentError, Option } from 'commander'
import { PORT_RANGES } from '../support/ports.ts'
import { fromRoot } from './plan.ts'

export type Options = {
  all?: true
  ci?: true
  short?: true
  isolate?: true
  sources?: true
  list?: true
  table?: true
  json?: true
  jobs: number
  timeout?: number
}

/** About four suites run for each core, and each needs a range of ports. */
const CORES = Math.min(availableParallelism(), PORT_RANGES / 4)

const USAGE_EXIT_CODE = 2
/** Node's timers end at once if they are much longer. */
const NUMBER_MAX = 1_000_000

const DESCRIPTION = `Runs the suites (tests/**/*.test.ts). Short suites of a folder share a process.
The last line is "N passed, N failed".`

const EXAMPLES = `
Examples:
  $ npm test                      the short run, which needs only Node
  $ npm test -- --ci              also types, lint, other clients, Kafka, NATS, scenarios, mutants
  $ npm run test:all              also repetitions on further runtimes and clients
  $ npm test -- quorum config/    suites of any run with one of these in their path
  $ npm test -- types lint        only these two checks
  $ npm test -- charts/           walks every chart, and shows what that covered

tests/support/peers/install.sh installs the programs that the longer runs need.
A suite skips the tests whose program is missing. With CI=true, that is a failure.
A test that hangs fails within ten minutes. A wait fails after nine, and so does a
suite that leaves a timer or socket open. SAMSA_HANG_SECONDS=20 shortens these two.
tests/runner/suites.ts says in which run a suite is.`

const isWhole = (text: string) => /^[1-9]\d*$/.test(text)

function wholeNumber(text: string): number {
  if (isWhole(text) && Number(text) <= NUMBER_MAX) return Number(text)
  throw new InvalidArgumentError(`Give a whole number from 1 to ${NUMBER_MAX}.`)
}

function jobCount(text: string): number {
  if (Number(text) <= PORT_RANGES && isWhole(text)) return Number(text)
  throw new InvalidArgumentError(
    `Give a whole number from 1 to ${PORT_RANGES}: each running suite needs one of ${PORT_RANGES} ranges of ports.`,
  )
}

/** Prints the help or an error and ends the process, if the arguments ask for that. */
export function parseOptions() {
  const command = new Command('npm test --')
    .description(DESCRIPTION)
    .argument('[words...]', 'run only the suites whose path contains one of these')
    .option('--all', 'the whole run, as npm run test:all')
    .addOption(new Option('--ci', 'all but repetitions, as .ci/run').conflicts(['all']))
    .addOption(
      new Option('--short', 'stay within the short run, also with words').conflicts(['all', 'ci']),
    )
    .option('--isolate', 'give each suite a process of its own')
    .option('--sources', 'do not bundle: slower, but stack traces name the source files')
    .option('--list', 'show the chosen suites and what they need, and run nothing')
    .addOption(new Option('--table', 'show wall and CPU time of each suite').conflicts('json'))
    .option('--json', 'print one JSON line for each suite, and one with the sums')
    .option('--jobs <count>', 'how many cores to keep busy', jobCount, CORES)
    .option(
      '--timeout <seconds>',
      'end a suite if one of its tests takes longer (default: almost ten minutes)',
      wholeNumber,
    )
    .addHelpText('after', EXAMPLES)
    .showHelpAfterError('npm test -- --help lists the options.')
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : USAGE_EXIT_CODE))
    .parse()
  const reject = (why: string): never => command.error(`error: ${why}`)
  return {
    options: command.opts<Options>(),
    words: command.args.map((word) => fromRoot(word)),
    refuse: reject,
  }
}
