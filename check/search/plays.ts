/** What each fault does while its request is held. `faults.ts` has the table that uses these. */
import { OFFSETS_TOPIC } from '../../actors/metadata/topic-names.ts'
import type { ErrorName } from '../../transport/protocol/errors.ts'
import { sleep } from '../../util/timers.ts'
import type { Baseline } from '../learn/learn.ts'
import type { Check } from '../model/check.ts'
import type { InjectionApi, InjectionPoint } from '../run/journal.ts'
import { textOfLines } from '../run/reading.ts'
import type { CheckRun } from '../run/run.ts'

export type HeldRun = Check & {
  run: CheckRun
  baseline: Baseline
  place: InjectionPoint
  /** The program that has sent the request. */
  who: string
  /** Such as `its write to invoices`. */
  request: string
  noteFault(text: string): void
  release(): void
  /** Waits until the application is quiet for this long. Slow applications and repetitions wait longer. */
  quiet(ms: number, isEnough?: () => boolean): Promise<unknown>
  /** Waits until the output is complete, or the application has stopped working. */
  finishWork(): Promise<unknown>
}

const BRIEFLY_MS = 150
const LATE_MS = 1_500
/** A job that sleeps in place of a flush has usually ended by then. */
const OUTLAST_JOB_MS = 3_000
const COMMIT_WITHIN_MS = 7_000
const BROKER_WITHIN_MS = 30_000
/** How long a paused application runs between two reads of its result. */
const STEP_MS = 10

export const FINAL_ERROR = 'UNKNOWN_SERVER_ERROR'
export const REJECTABLE = 'HTTP/1, PostgreSQL and Redis without TLS'
const CANNOT_RUN_TWICE =
  'a second instance does not run beside the first; a fixed port or a locked directory may prevent that'

export const retriableError = (api: InjectionApi): ErrorName =>
  ['OffsetCommit', 'TxnOffsetCommit', 'EndTxn'].includes(api)
    ? 'COORDINATOR_LOAD_IN_PROGRESS'
    : 'NOT_LEADER_OR_FOLLOWER'

export function requestInWords({ api, to, verb = 'request' }: InjectionPoint): string {
  const names = to.join(' and ')
  const words: Record<InjectionApi, string> = {
    Produce: `write to ${names}`,
    Fetch: `fetch from ${names}`,
    Proxy: `${verb} to ${names}`,
    OffsetCommit: 'commit of offsets',
    TxnOffsetCommit: 'commit of offsets',
    EndTxn: 'request to end the transaction',
    ShareAcknowledge: 'acknowledgement of records',
  }
  return words[api]
}

const serverOf = ({ place }: HeldRun) => (place.api === 'Proxy' ? 'the server' : 'the broker')
/** For sentences that do not name the program already. */
const whoseRequest = ({ place, request }: HeldRun) =>
  place.by ? `${place.by}'s ${requestInWords(place)}` : request

async function awaitDone({ run, place }: HeldRun): Promise<void> {
  await run.until(() => place.isDone, BROKER_WITHIN_MS)
  run.journal.noteActivity('the end of the held request')
}

const otherBroker = ({ kit }: Check, node: number): number =>
  kit.running().find((id) => id !== node) ?? node

const groupsOf = ({ kit }: Check) =>
  kit
    .brokers()
    .flatMap(({ nodeId, groups }) => (kit.running().includes(nodeId) ? [...groups.overview()] : []))

export const isRebalancing = (check: Check): boolean =>
  groupsOf(check).some(({ state, members }) => members > 0 && state !== 'Stable')

/** Holding a write gives an application time to commit too early. */
function awaitCommit({ run: { journal }, baseline, place, quiet }: HeldRun): Promise<unknown> {
  const before = journal.events.length
  const hasCommitted = () =>
    journal.quietMs() >= BRIEFLY_MS &&
    journal.events.slice(before).some((each) => each.kind === 'commit' && each.by === place.by)
  const isWrite = place.api === 'Produce' || place.api === 'Proxy'
  const isReader = [...baseline.readers.values()].some((each) => each.has(place.by))
  const commitMs = isWrite && isReader ? 1.3 * baseline.gaps.commitMs : 0
  return quiet(2 * BRIEFLY_MS + Math.min(commitMs, COMMIT_WITHIN_MS), hasCommitted)
}

async function killAndStart({ run, baseline, noteFault }: HeldRun, when: string): Promise<void> {
  noteFault(`${baseline.name} is killed ${when}`)
  await run.stop('SIGKILL')
  run.app.start()
}

export async function killBefore(held: HeldRun): Promise<void> {
  await awaitCommit(held)
  await killAndStart(held, `before ${whoseRequest(held)} reaches ${serverOf(held)}`)
}

export const killNewGroup = (held: HeldRun): Promise<void> =>
  killAndStart(held, 'at its first start, just as its input arrives')

export async function killAfter(held: HeldRun): Promise<void> {
  await awaitDone(held)
  const done = held.place.api === 'Proxy' ? 'carried out' : 'stored'
  await killAndStart(held, `just after ${serverOf(held)} has ${done} ${whoseRequest(held)}`)
}

/** The kill does not wait for the response, because the application would finish its work meanwhile. */
async function killAtNextCommit(held: HeldRun): Promise<void> {
  const { journal, app, until } = held.run
  let commit: InjectionPoint | undefined
  journal.onPlace = (point) => {
    if (point.api !== 'OffsetCommit') return
    commit ??= point
    app.signal('SIGKILL')
  }
  await until(() => commit?.isDone === true, COMMIT_WITHIN_MS)
  journal.onPlace = undefined
  await killAndStart(held, 'before it has finished its work')
}

/** Runs the application in short steps until its first row exists, and then until its timer is due. */
export async function pauseInWork(held: HeldRun): Promise<void> {
  const { app, clock, journal, until, readResult } = held.run
  const initial = textOfLines(await readResult(true))
  held.release()
  await until(async () => {
    app.signal('SIGCONT')
    await sleep(clock, STEP_MS)
    app.signal('SIGSTOP')
    return textOfLines(await readResult(true)) !== initial
  }, COMMIT_WITHIN_MS)
  journal.tell(`${held.who} is slow in the middle of its work, until its next commit is due`)
  await until(() => false, 1.1 * held.baseline.gaps.commitMs)
  app.signal('SIGCONT')
  await killAtNextCommit(held)
}

export async function delayInput(held: HeldRun): Promise<void> {
  const { commitMs, resultMs } = held.baseline.gaps
  await held.run.until(() => false, commitMs - resultMs / 2)
  held.run.journal.tell(`${held.who} gets its input just before its next commit is due`)
  held.release()
  await killAtNextCommit(held)
}

export async function disconnect(held: HeldRun): Promise<void> {
  await held.quiet(BRIEFLY_MS)
  held.noteFault(`the connection breaks before ${whoseRequest(held)} reaches the server`)
}

export async function rejectAtProxy(held: HeldRun): Promise<string | undefined> {
  const { place, run, noteFault, release } = held
  if (place.errorResponse === undefined) return `the proxy rejects only ${REJECTABLE}`
  await held.quiet(BRIEFLY_MS)
  noteFault(`the server responds to ${whoseRequest(held)} with ${place.errorResponse}`)
  release()
  await run.until(() => place.isRejected ?? place.isDone, COMMIT_WITHIN_MS)
  return place.isRejected ? undefined : 'that request could not get an error response'
}

export async function loseResponse(held: HeldRun): Promise<void> {
  await awaitDone(held)
  const { run, place, noteFault, release, settings } = held
  noteFault(`the connection breaks before the response to ${whoseRequest(held)} arrives`)
  release()
  // The output is complete already, so nothing else would wait for the retry.
  const isRetried = () =>
    [...place.numbers].every(([name, nth]) => (run.journal.counts.get(name) ?? 0) > nth)
  if (place.api === 'Produce' && settings.expect === 'exactly-once')
    await run.until(() => isRetried() || !run.app.isRunning(), COMMIT_WITHIN_MS)
}

/** Later requests queue behind the rejected request, and are handled before its retry. */
export async function rejectOnce(held: HeldRun): Promise<void> {
  const { quiet, noteFault, place, run, baseline } = held
  await quiet(baseline.isJob ? OUTLAST_JOB_MS : BRIEFLY_MS, () => !run.app.isRunning())
  noteFault(
    `the broker rejects ${whoseRequest(held)} with ${retriableError(place.api)}, which a client may retry`,
  )
}

/** Clients retry other errors themselves, so only this one reaches the application's code. */
export async function rejectFinally(held: HeldRun): Promise<void> {
  await held.quiet(BRIEFLY_MS)
  held.noteFault(
    `the broker rejects ${whoseRequest(held)} with ${FINAL_ERROR}, which a client does not retry`,
  )
}

export async function delayResponse(held: HeldRun): Promise<void> {
  held.noteFault(`the response to ${whoseRequest(held)} takes ${LATE_MS / 1_000} s`)
  await held.run.until(() => !held.run.app.isRunning(), LATE_MS)
}

export async function terminateApplication({
  run,
  quiet,
  noteFault,
  release,
  request,
  who,
  place,
}: HeldRun) {
  await quiet(BRIEFLY_MS)
  noteFault(
    `${who} gets SIGTERM while ${request} waits${place.api === 'Proxy' ? '' : ', and would need a retry'}`,
  )
  const stopped = run.stop('SIGTERM')
  const waited = run.until(() => !run.app.isRunning(), LATE_MS).then(release)
  await Promise.all([stopped, waited])
  run.app.start()
}

export async function addInstance(held: HeldRun): Promise<string | undefined> {
  const { run, noteFault, release, baseline } = held
  const members = () => groupsOf(held).reduce((sum, each) => sum + each.members, 0)
  const before = members()
  const isAlone = () => run.app.instances() < 2
  noteFault(`a second instance joins while ${whoseRequest(held)} waits`)
  run.app.start(true)
  await run.until(() => members() > before || isAlone(), COMMIT_WITHIN_MS + 3 * baseline.durationMs)
  const hasJoined = members() > before
  release()
  await run.until(() => !isRebalancing(held) || isAlone(), COMMIT_WITHIN_MS)
  run.journal.noteActivity('a rebalance')
  return hasJoined ? undefined : CANNOT_RUN_TWICE
}

export async function makeZombie(held: HeldRun): Promise<string | undefined> {
  const { run, noteFault, release, request, baseline, who } = held
  await awaitDone(held)
  noteFault(`${who} pauses beyond its session before it gets the response to ${request}`)
  run.app.signal('SIGSTOP')
  // The last heartbeat may still be in flight.
  await held.quiet(BRIEFLY_MS)
  await run.passTimeouts()
  run.journal.tell('a second instance takes its partitions')
  run.app.start()
  await held.finishWork()
  const hasJoined = run.app.instances() > 1 || run.journal.positions.size > 0
  run.journal.tell('the first instance goes on')
  run.app.signal('SIGCONT')
  release()
  await held.quiet(3 * BRIEFLY_MS + 2 * baseline.gaps.writeMs)
  return hasJoined ? undefined : CANNOT_RUN_TWICE
}

/** @returns the broker that now coordinates the groups */
export async function moveCoordinatorsFrom(check: Check, { groups }: Baseline, node: number) {
  const to = otherBroker(check, node)
  for (const group of groups) await check.cluster.moveCoordinator(group, to)
  return to
}

export async function killLeader(held: HeldRun): Promise<void> {
  const { cluster, kit, run, place, noteFault, release } = held
  const ids = cluster.nodes.map(({ id }) => id)
  // Without a follower in the ISR, the leader would come back with the write.
  await cluster.until.inSync(undefined, { timeoutMs: BROKER_WITHIN_MS })
  run.journal.tell(
    `broker ${place.node} is cut off from its followers, and gets ${whoseRequest(held)}`,
  )
  cluster.network.partition([[place.node], ids.filter((id) => id !== place.node)])
  release()
  // A client that gets no response sends the write again, which would hide the loss.
  if (place.to.some((topic) => run.journal.producers.get(topic)?.acks !== 'all'))
    await awaitDone(held)
  await held.quiet(BRIEFLY_MS)
  noteFault(`broker ${place.node} dies, and a follower without that write becomes the leader`)
  cluster.node(place.node).kill()
  cluster.network.heal()
  await run.until(() => kit.image()?.brokers().get(place.node)?.fenced === true, BROKER_WITHIN_MS)
  await cluster.node(place.node).start()
  await cluster.until.inSync(undefined, { timeoutMs: BROKER_WITHIN_MS })
  run.journal.noteActivity('a change of leaders')
}

export async function moveCoordinator(held: HeldRun): Promise<void> {
  await held.cluster.until.inSync(OFFSETS_TOPIC, { timeoutMs: BROKER_WITHIN_MS })
  const to = await moveCoordinatorsFrom(held, held.baseline, held.place.node)
  held.noteFault(
    `the group's coordinator moves to broker ${to} while ${whoseRequest(held)} is on its way`,
  )
}
