/** Shows the plan and the progress of `samsa nodes drain` and `samsa nodes rebalance`. */
import {
  bytesToMove,
  type DrainPlan,
  type DrainProgress,
} from '../../runtime/client/drain/drain.ts'
import { partitionName } from '../../runtime/client/drain/plan.ts'
import { UserError } from '../../util/user-error.ts'
import { exit } from '../output/exit.ts'
import { statusLine } from '../output/progress.ts'
import { plainCounted, tableOf } from '../output/table.ts'
import { asUserError, type CommonOptions, printResult, warn } from './with-client.ts'

export type MoveFlags = CommonOptions & { throttle?: number; dryRun?: boolean }
type Done = { moved: number; bytes: number; throttles: string }

/** In the progress bar, an empty partition counts like this many bytes. */
const PARTITION_BYTES = 10_000
const CONTINUE = 'run the command again to continue, and to remove its throttles'

function sizeText(bytes: number): string {
  const units = ['B', 'kB', 'MB', 'GB', 'TB']
  const exponent = Math.min(Math.floor(Math.log10(Math.max(1, bytes)) / 3), units.length - 1)
  return `${(bytes / 1_000 ** exponent).toFixed(exponent === 0 ? 0 : 1)} ${units[exponent]}`
}

export const workText = ({ moved, bytes }: Done): string =>
  `moved ${plainCounted(moved, 'partition')} with ${sizeText(bytes)}`

export const leaderlessText = ({ leaderless }: Pick<DrainPlan, 'leaderless'>): string =>
  `${plainCounted(leaderless.length, 'partition')} without a leader cannot move, such as ${leaderless.slice(0, 3).map(partitionName).join(', ')}; start a broker that has the records, or delete the topic`

export function showPlan(plan: DrainPlan, options: MoveFlags): void {
  const moves = plan.moves.map(({ topic, partition, from, to, bytes }) => ({
    topic,
    partition,
    from,
    to,
    bytes,
  }))
  if (plan.leaderless.length > 0) warn(leaderlessText(plan))
  printResult(options, { moves, leaderless: plan.leaderless }, () => {
    const rows = tableOf(moves, {
      TOPIC: ({ topic }) => topic,
      PARTITION: ({ partition }) => partition,
      REPLICAS: ({ from }) => from.join(),
      'NEW REPLICAS': ({ to }) => to.join(),
      BYTES: ({ bytes }) => bytes,
    })
    const bytes = bytesToMove(plan.moves)
    const sum = `would move ${plainCounted(moves.length, 'partition')} with ${sizeText(bytes)}`
    return moves.length === 0 ? sum : `${rows}\n${sum}`
  })
}

function progressText({ moved, partitions, copiedBytes, bytes, down }: DrainProgress): string {
  const done = `${moved} of ${plainCounted(partitions, 'partition')}`
  if (down.length > 0) return `${done}; broker ${down.join(', ')} is down`
  return `${done}, ${sizeText(copiedBytes)} of ${sizeText(bytes)}`
}

const shareOf = ({ moved, partitions, copiedBytes, bytes }: DrainProgress): number =>
  (copiedBytes + moved * PARTITION_BYTES) / (bytes + partitions * PARTITION_BYTES)

export async function runShown<T extends Done>(
  run: (onProgress: (now: DrainProgress) => void) => Promise<T>,
) {
  const shown = statusLine(process.stderr)
  for (const [signal, code] of [
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const) {
    process.once(signal, () => {
      shown.end()
      console.error(`samsa: interrupted; the moves under way go on; ${CONTINUE}`)
      void exit(code, { isImpatient: true })
    })
  }
  try {
    const done = await run((now) => shown.show(progressText(now), shareOf(now))).finally(shown.end)
    if (done.throttles === 'ratesKept')
      warn(
        'other replicas are throttled, too, so the brokers keep their replication.throttled.rate',
      )
    return done
  } catch (why) {
    const cause = asUserError(why)
    throw cause instanceof UserError
      ? new UserError(`${cause.message}; ${CONTINUE}`, { cause })
      : why
  }
}
