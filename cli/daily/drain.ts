/** `samsa nodes drain`: moves all replicas away from brokers, and says what to do next. */
import type { Client } from '../../runtime/client/client.ts'
import {
  bytesOf,
  type DrainPlan,
  type DrainProgress,
  drainBrokers,
  prepareDrain,
} from '../../runtime/client/drain/drain.ts'
import { partitionName } from '../../runtime/client/drain/plan.ts'
import { registeredBrokers } from '../../runtime/client/nodes.ts'
import { describeQuorum } from '../../runtime/client/quorum.ts'
import { UserError } from '../../runtime/system/user-error.ts'
import { status } from './progress.ts'
import { counted, lines, tableOf } from './table.ts'
import { type CommonOptions, explained, show, warn, withClient } from './with-client.ts'

type Options = CommonOptions & { throttle?: number; dryRun?: boolean }
type Drained = Awaited<ReturnType<typeof drainBrokers>>

/** In the progress bar, an empty partition counts like this many bytes. */
const PARTITION_BYTES = 10_000
const CONTINUE = 'run the command again to continue, and to remove its throttles'

function sizeText(bytes: number): string {
  const units = ['B', 'kB', 'MB', 'GB', 'TB']
  const exponent = Math.min(Math.floor(Math.log10(Math.max(1, bytes)) / 3), units.length - 1)
  return `${(bytes / 1_000 ** exponent).toFixed(exponent === 0 ? 0 : 1)} ${units[exponent]}`
}

const leaderlessText = ({ leaderless }: Pick<DrainPlan, 'leaderless'>): string =>
  `${counted(leaderless.length, 'partition')} without a leader cannot move, such as ${leaderless.slice(0, 3).map(partitionName).join(', ')}; start a broker that has the records, or delete the topic`

function showPlan(plan: DrainPlan, options: Options): void {
  const moves = plan.moves.map(({ topic, partition, from, to, bytes }) => ({
    topic,
    partition,
    from,
    to,
    bytes,
  }))
  if (plan.leaderless.length > 0) warn(leaderlessText(plan))
  show(options, { moves, leaderless: plan.leaderless }, () => {
    const rows = tableOf(moves, {
      TOPIC: ({ topic }) => topic,
      PARTITION: ({ partition }) => partition,
      REPLICAS: ({ from }) => from.join(),
      'NEW REPLICAS': ({ to }) => to.join(),
      BYTES: ({ bytes }) => bytes,
    })
    const bytes = bytesOf(plan.moves)
    const sum = `would move ${counted(moves.length, 'partition')} with ${sizeText(bytes)}`
    return moves.length === 0 ? sum : `${rows}\n${sum}`
  })
}

function progressText({ moved, partitions, copiedBytes, bytes, down }: DrainProgress): string {
  const done = `${moved} of ${counted(partitions, 'partition')}`
  if (down.length > 0) return `${done}; broker ${down.join(', ')} is down`
  return `${done}, ${sizeText(copiedBytes)} of ${sizeText(bytes)}`
}

const shareOf = ({ moved, partitions, copiedBytes, bytes }: DrainProgress): number =>
  (copiedBytes + moved * PARTITION_BYTES) / (bytes + partitions * PARTITION_BYTES)

async function runShown(client: Client, brokers: number[], plan: DrainPlan, { throttle }: Options) {
  const shown = status(process.stderr)
  for (const [signal, code] of [
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const) {
    process.once(signal, () => {
      shown.end()
      console.error(`samsa: interrupted; the moves under way go on; ${CONTINUE}`)
      process.exit(code)
    })
  }
  try {
    const onProgress = (now: DrainProgress) => shown.show(progressText(now), shareOf(now))
    return await drainBrokers(client, plan, { brokers, throttle, onProgress })
  } catch (why) {
    const cause = explained(why)
    throw cause instanceof UserError
      ? new UserError(`${cause.message}; ${CONTINUE}`, { cause })
      : why
  } finally {
    shown.end()
  }
}

async function nextSteps(client: Client, brokers: number[], { cordoned, running }: Drained) {
  const [quorum, metadata, registered = brokers] = await Promise.all([
    describeQuorum(client),
    client.metadata([]),
    registeredBrokers(client),
  ])
  const other = metadata.brokers.find(({ nodeId }) => !brokers.includes(nodeId))
  const server = other === undefined ? 'HOST:PORT' : `${other.host}:${other.port}`
  return brokers.flatMap((id) => {
    const isRegistered = registered.includes(id)
    const steps = [
      quorum?.voters.some((voter) => voter.id === id) && `samsa nodes remove-controller ${id}`,
      running.includes(id) && 'stop it',
      quorum && isRegistered && `samsa nodes unregister ${id} --bootstrap-server ${server}`,
    ].filter((step) => typeof step === 'string')
    const removal =
      steps.length > 0 ? [`To remove broker ${id}:`, ...steps.map((step) => `  ${step}`)] : []
    if (!isRegistered) return removal
    return [
      ...removal,
      ...(cordoned.includes(id)
        ? [
            `It is cordoned. To let it get replicas again:`,
            `  samsa configs broker ${id} --delete cordoned.log.dirs`,
          ]
        : [`It is not cordoned, so new topics may get replicas on it while it is registered.`]),
    ]
  })
}

export const drain = (ids: number[], options: Options): Promise<void> =>
  withClient(options, async (client) => {
    const brokers = [...new Set(ids)]
    const plan = await prepareDrain(client, brokers)
    if (options.dryRun) return showPlan(plan, options)
    const drained = await runShown(client, brokers, plan, options)
    const { moved, bytes, cordoned, throttles } = drained
    if (throttles === 'ratesKept') {
      warn(
        'other replicas are throttled, too, so the brokers keep their replication.throttled.rate',
      )
    }
    const work = `moved ${counted(moved, 'partition')} with ${sizeText(bytes)}`
    if (drained.leaderless.length > 0)
      throw new UserError(`${work}, but ${leaderlessText(drained)}`)
    const steps = options.json ? [] : await nextSteps(client, brokers, drained)
    const empty =
      brokers.length === 1 ? `broker ${brokers[0]} is` : `brokers ${brokers.join(', ')} are`
    show(options, { brokers, partitions: moved, bytes, cordoned }, () =>
      lines([`${empty} empty: ${work}`, ...steps]),
    )
  })
