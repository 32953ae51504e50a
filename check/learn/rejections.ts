/** Rejects an application whose first run shows that a pass would mean nothing. */
import { UserError } from '../../util/user-error.ts'
import type { Check } from '../model/check.ts'
import { RESULT, type RunOutput } from '../output/items.ts'
import type { RunJournal } from '../run/journal.ts'
import { userTopicsIn } from '../run/reading.ts'
import { type CleanRun, cannotCheck } from './settle.ts'

const SLOWLY = 'If it needs more time, give --quiet'
export const PRINT_IDS =
  'It must print a line for each input that the application has acknowledged, at least two, each with an id that the records or rows contain too'

/** The setup topics from which the application has read. A share group has no positions. */
export function inputTopics(
  { readers, places, positions }: RunJournal,
  setup: RunOutput,
): string[] {
  const read = new Set(places.flatMap(({ api, to }) => (api === 'Fetch' ? to : [])))
  return [...setup.keys()].filter((topic) => (positions.size === 0 ? readers : read).has(topic))
}

/** The topics of the setup that the application fetches only at their end. */
export const skippedTopics = (journal: RunJournal, setup: RunOutput): string[] =>
  [...setup.keys()].filter(
    (topic) => journal.readers.has(topic) && !inputTopics(journal, setup).includes(topic),
  )

async function whyNoInput({ kit }: Check, { run, ports, isJob }: CleanRun, setup: RunOutput) {
  const { readers, groups, producers } = run.journal
  if (isJob && readers.size + groups.size + producers.size === 0)
    return 'ends before it has read or written a record. If it sends records, wait for each send or flush the producer before the program ends'
  const requested = [...new Set(kit.requests.find().flatMap(({ topics }) => topics))]
  const diagnosis = requested.some((topic) => setup.has(topic)) && (await run.diagnosis())
  const given = [...setup.keys()].join(' and ')
  const option = ports.length > 0 ? '--drive or --setup' : '--setup'
  const advice = given
    ? `The setup has records only in ${given}. If its consumer starts later, give --start-time`
    : `Give its input with ${option}`
  return `asks for ${requested.join(' and ') || 'no topic'}, and gets no input${diagnosis ? `: ${diagnosis}` : `. ${advice}`}`
}

function whyNotDriven({ programs, settings }: Check, { run: { drive }, ports, isJob }: CleanRun) {
  if (programs.drive === undefined || drive.lines.length > 0) return undefined
  const listens = ports.length > 0 ? `It listens on port ${ports.join(' and ')}. ` : ''
  if (drive.signs !== undefined) {
    return `acknowledges nothing. ${listens}${drive.failure ? 'Correct the error of --drive below, or give --ready if that has come too early' : `--drive prints nothing. ${PRINT_IDS}. A function reports an id by calling its first argument`}`
  }
  if (isJob) return 'ends before it is ready for --drive'
  const advice = programs.isReady ? 'Correct --ready' : 'Name its port with --ready'
  return `is not ready for --drive after ${settings.startMs / 1_000} s. ${listens}${advice}, or give it more time with --start-time`
}

async function whyRejected(check: Check, first: CleanRun, setup: RunOutput) {
  const { programs, kit } = check
  const { run, output, isJob, waitedMs, ports } = first
  const hasInput = inputTopics(run.journal, setup).length > 0 || programs.drive !== undefined
  const skipped = skippedTopics(run.journal, setup)
  if (kit.requests.find().length === 0) {
    if (isJob) return 'sends no request'
    const outside =
      ports.length > 0 && !programs.drive ? '. If it waits for callers, give --drive' : ''
    return `sends no request in ${Math.round(waitedMs / 1_000)} s. ${programs.drive ? SLOWLY : 'If it takes longer to start, give --start-time'}${outside}`
  }
  if (!hasInput && skipped.length > 0)
    return `starts at the end of ${skipped.join(' and ')}. Let it start at the earliest offset`
  if (!hasInput && output.size === 0) return whyNoInput(check, first, setup)
  if (programs.result !== undefined && !output.has(RESULT))
    return `does not change what --result prints. Let --before empty the database. ${SLOWLY}`
  if (output.size === 0)
    return `writes nothing. If it writes to a database, print that with --result. ${SLOWLY}`
  const unused = programs.proxies.find(
    ({ name }) => !run.exchanges.all.some(({ proxy }) => proxy === name),
  )
  return (
    unused &&
    `sends nothing to the address in ${unused.name}. Give --proxy the variable that it reads`
  )
}

export async function checkFirstRun(
  check: Check,
  first: CleanRun,
  setup: RunOutput,
): Promise<void> {
  const { kit, programs, settings } = check
  const why = whyNotDriven(check, first) ?? (await whyRejected(check, first, setup))
  if (why !== undefined)
    throw cannotCheck(check, first.run, `${programs.name} ${why}`, first.run.drive.failure)
  const unknown = settings.ignore.find((topic) => !userTopicsIn(kit).includes(topic))
  if (unknown !== undefined)
    throw new UserError(
      `--ignore ${unknown}: there is no such topic, only ${userTopicsIn(kit).join(', ')}`,
    )
}
