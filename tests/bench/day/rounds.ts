/**
 * Decides which runs a day has. A quarter of an hour is too short to repeat everything, so only the
 * first round is complete. Later rounds test what looked worse.
 */
import { words } from '../table.ts'
import type { Measures } from '../workloads/workload.ts'
import { DECIDING_RUNS, judge, missedLimits } from './judge.ts'

export const DAY_SECONDS = 15 * 60
export const ROUNDS_MAX = 3
/** A repetition may take this much longer than the run before it. */
const SLOWER = 1.3

export type Side = {
  name: string
  runs: Measures[]
  failures: string[]
  play(): Promise<Measures>
}

/** One phase on one system. `ours` is judged against each of `others`, and against the limits. */
export type Match = {
  phase: string
  system: string
  ours: Side
  others: Side[]
  limits: Measures
  /** Replace the usual titles of these figures. */
  titles?: Record<string, string>
}

export type Rounds = {
  /** With this, all sides have exactly that many runs, however long they take. */
  rounds?: number | undefined
  /** Repeats a match in doubt until it is decided, however long that takes. */
  isUnhurried?: boolean
  /** Since the start of the day. */
  passedSeconds(): number
  told(line: string): void
}

export const findingsOf = ({ ours, others }: Match) =>
  others.flatMap(({ name, runs }) =>
    judge(ours.runs, runs).map((finding) => ({ ...finding, against: name })),
  )

export const missesOf = ({ ours, limits }: Match) => missedLimits(ours.runs, limits)

export const hasPassed = (match: Match): boolean =>
  missesOf(match).length === 0 &&
  [match.ours, ...match.others].every(({ failures }) => failures.length === 0) &&
  findingsOf(match).every(({ verdict }) => verdict !== 'worse')

function sidesInDoubt(match: Match): Side[] {
  const { ours, others } = match
  const ahead = others.filter(({ runs }) =>
    judge(ours.runs, runs).some(
      ({ verdict }) => verdict === 'unclear' || (verdict === 'worse' && runs.length < ROUNDS_MAX),
    ),
  )
  return ahead.length === 0 && missesOf(match).length === 0 ? [] : [ours, ...ahead]
}

export async function playRounds(matches: Match[], plan: Rounds) {
  const { rounds, isUnhurried, passedSeconds, told } = plan
  // A build may come into doubt only in a late round, and then needs its own runs.
  const roundsMax = isUnhurried ? 2 * DECIDING_RUNS : ROUNDS_MAX
  const lastSeconds = new Map<Side, number>()
  const fits = (sides: Side[]) =>
    sides.reduce((at, side) => at + SLOWER * (lastSeconds.get(side) ?? 0), passedSeconds()) <=
    DAY_SECONDS
  for (let round = 1; round <= (rounds ?? roundsMax); round++) {
    const isComplete = round === 1 || rounds !== undefined
    const due = matches.filter((match) => isComplete || sidesInDoubt(match).length > 0)
    for (const [index, match] of due.entries()) {
      const where = `round ${round}, ${index + 1}/${due.length}]  ${match.phase} ${match.system}`
      const tell = (what: string) =>
        told(`[${(passedSeconds() / 60).toFixed(1)} min, ${where}, ${what}`)
      const sides = isComplete ? [match.ours, ...match.others] : sidesInDoubt(match)
      if (!isComplete && !isUnhurried && !fits(sides)) {
        tell('no time is left to repeat it')
        continue
      }
      // The order changes, so that a machine whose speed drifts treats all alike.
      for (const side of round % 2 === 1 ? sides : sides.toReversed()) {
        const beganAt = passedSeconds()
        try {
          const measures = await side.play()
          side.runs.push(measures)
          tell(`${side.name}: ${words(measures)}`)
        } catch (error) {
          side.failures.push(error instanceof Error ? error.message : String(error))
          tell(`${side.name} failed: ${side.failures.at(-1)}`)
        }
        lastSeconds.set(side, passedSeconds() - beganAt)
      }
    }
  }
}
