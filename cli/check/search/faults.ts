/** The faults that a search can try. Each holds one request, and does its work while that waits. */
import { OFFSETS_TOPIC } from '../../../actors/metadata/topic-names.ts'
import type { FaultEffect } from '../../../testkit/faults/types.ts'
import type { ErrorName } from '../../../transport/protocol/errors.ts'
import type { Baseline } from '../learn/learn.ts'
import type { Place, PlaceApi } from '../run/journal.ts'
import type { Check, Run } from '../run/run.ts'

export type Stage = Check & {
  run: Run
  baseline: Baseline
  place: Place
  /** Such as `its write to invoices`. */
  request: string
  /** Notes the step that does the harm. */
  strike(text: string): void
  release(): void
  /** Waits until the application is quiet for so long. A repetition waits longer. */
  quiet(ms: number, isEnough?: () => boolean): Promise<unknown>
  /** Waits until the output is complete, or the application has stopped working. */
  finishWork(): Promise<unknown>
}

type Kind = {
  /** Beside `hold`. */
  effect?(api: PlaceApi): FaultEffect
  /** Why this application or cluster cannot have the fault. */
  whyNot?(check: Check, baseline: Baseline): string | undefined
  /** Runs before the application starts. */
  prepare?(check: Check, baseline: Baseline, place: Place): Promise<void>
  /** An application may stop working without losing anything. It is then restarted, as an operator would. */
  mayHalt?: true
  /** A client may still hold a record that it will send again. */
  causesRetry?: true
  /** @returns why the fault had no effect, if so */
  play(stage: Stage): Promise<string | undefined> | Promise<void>
}

const BRIEFLY_MS = 150
const LATE_MS = 1_500
/** A job that sleeps in place of a flush has usually ended by then. */
const OUTLAST_JOB_MS = 3_000
const COMMIT_WITHIN_MS = 7_000
const START_WITHIN_MS = 30_000

const CANNOT_RUN_TWICE =
  'a second instance does not run beside the first; a fixed port or a locked folder may prevent that'

const retriableError = (api: PlaceApi): ErrorName =>
  /Commit|Txn/.test(api) ? 'COORDINATOR_LOAD_IN_PROGRESS' : 'NOT_LEADER_OR_FOLLOWER'

const needsSignals = ({ programs }: Check) =>
  programs.hasSignals ? undefined : 'Windows has no such signal'
const needsGroup = (_: Check, { groups }: Baseline) =>
  groups.length > 0 ? undefined : 'the application has no lasting group'

function needsReplicas({ kit }: Check, { expected }: Baseline): string | undefined {
  const isAlone = (name: string) =>
    kit.image()?.topicByName(name)?.partition(0)?.replicas.length === 1
  if (kit.running().length < 3) return 'it needs three brokers'
  return [...expected.keys()].some(isAlone) ? 'a topic has only one replica' : undefined
}

/** While a write is held, an application that commits too early has the time to do so. */
function awaitCommit({ run: { journal }, baseline, place, quiet }: Stage): Promise<unknown> {
  const before = journal.events.length
  const hasCommitted = () =>
    journal.quietMs() >= BRIEFLY_MS &&
    journal.events.slice(before).some(({ kind }) => kind === 'commit')
  const mayCommit = place.api === 'Produce' ? 1.3 * baseline.gaps.commitMs : 0
  return quiet(BRIEFLY_MS + Math.min(mayCommit, COMMIT_WITHIN_MS), hasCommitted)
}

const awaitDone = ({ run, place }: Stage) => run.until(() => place.isDone, LATE_MS)

async function killAndStart(stage: Stage, when: string): Promise<void> {
  stage.strike(`${stage.baseline.name} is killed ${when}`)
  await stage.run.stop('SIGKILL')
  stage.run.app.start()
}

const otherBroker = ({ kit }: Check, node: number): number =>
  kit.running().find((id) => id !== node) ?? node

const groupsOf = ({ kit }: Check) =>
  kit
    .brokers()
    .flatMap(({ nodeId, groups }) => (kit.running().includes(nodeId) ? [...groups.overview()] : []))

export const isRebalancing = (check: Check): boolean =>
  groupsOf(check).some(({ state, members }) => members > 0 && state !== 'Stable')

const kinds = {
  'kill-before': {
    effect: () => ({ disconnect: 'before' }),
    async play(stage) {
      await awaitCommit(stage)
      await killAndStart(stage, `before ${stage.request} reaches the broker`)
    },
  },
  'kill-after': {
    effect: () => ({ after: true }),
    async play(stage) {
      await awaitDone(stage)
      await killAndStart(stage, `just after the broker has stored ${stage.request}`)
    },
  },
  'lost-answer': {
    causesRetry: true,
    effect: () => ({ after: true, disconnect: 'after' }),
    async play(stage) {
      await awaitDone(stage)
      const { run, place, strike, release, request, settings } = stage
      strike(`the connection breaks before the answer to ${request} arrives`)
      release()
      // The output is complete already, so nothing else would wait for the retry.
      const isRetried = () =>
        run.journal.places.some(({ api, nth }) => api === place.api && nth > place.nth)
      if (place.api === 'Produce' && settings.expect === 'exactly-once')
        await run.until(() => isRetried() || !run.app.isRunning(), COMMIT_WITHIN_MS)
    },
  },
  // Later requests queue up behind it, and are carried out before it is sent again.
  error: {
    causesRetry: true,
    effect: (api) => ({ error: retriableError(api) }),
    async play({ quiet, strike, request, place, run, baseline }) {
      await quiet(baseline.isJob ? OUTLAST_JOB_MS : BRIEFLY_MS, () => !run.app.isRunning())
      strike(
        `the broker refuses ${request} with ${retriableError(place.api)}, which a client may retry`,
      )
    },
  },
  // Clients retry other errors themselves, so only this one reaches the application's code.
  'final-error': {
    effect: () => ({ error: 'UNKNOWN_SERVER_ERROR' }),
    mayHalt: true,
    async play({ quiet, strike, request }) {
      await quiet(BRIEFLY_MS)
      strike(
        `the broker refuses ${request} with UNKNOWN_SERVER_ERROR, which a client does not retry`,
      )
    },
  },
  'late-answer': {
    effect: () => ({ after: true }),
    async play({ run, strike, request }) {
      strike(`the answer to ${request} takes ${LATE_MS / 1_000} s`)
      await run.until(() => !run.app.isRunning(), LATE_MS)
    },
  },
  sigterm: {
    effect: (api) => ({ error: retriableError(api) }),
    whyNot: needsSignals,
    async play({ run, quiet, strike, release, request, baseline }) {
      await quiet(BRIEFLY_MS)
      strike(`${baseline.name} gets SIGTERM while ${request} waits, and would need a retry`)
      const stopped = run.stop('SIGTERM')
      const waited = run.until(() => !run.app.isRunning(), LATE_MS).then(release)
      await Promise.all([stopped, waited])
      run.app.start()
    },
  },
  'second-instance': {
    whyNot: needsGroup,
    mayHalt: true,
    async play(stage) {
      const { run, strike, release, request } = stage
      const members = () => groupsOf(stage).reduce((sum, each) => sum + each.members, 0)
      const before = members()
      const isAlone = () => run.app.instances() < 2
      strike(`a second instance joins while ${request} waits`)
      run.app.start(true)
      await run.until(() => members() > before || isAlone(), START_WITHIN_MS)
      const hasJoined = members() > before
      release()
      await run.until(() => !isRebalancing(stage) || isAlone(), COMMIT_WITHIN_MS)
      run.journal.noteActivity('a rebalance')
      return hasJoined ? undefined : CANNOT_RUN_TWICE
    },
  },
  zombie: {
    effect: () => ({ after: true }),
    whyNot: (check, baseline) => needsSignals(check) ?? needsGroup(check, baseline),
    mayHalt: true,
    async play(stage) {
      const { run, strike, release, request, baseline } = stage
      await awaitDone(stage)
      strike(`${baseline.name} pauses beyond its session before it gets the answer to ${request}`)
      run.app.signal('SIGSTOP')
      // Its last heartbeat may still be on its way.
      await stage.quiet(BRIEFLY_MS)
      await run.passTimeouts()
      run.journal.tell('a second instance takes its partitions')
      run.app.start()
      await stage.finishWork()
      const hasJoined = run.app.instances() > 1 || run.journal.positions.size > 0
      run.journal.tell('the first instance goes on')
      run.app.signal('SIGCONT')
      release()
      await stage.quiet(3 * BRIEFLY_MS + 2 * baseline.gaps.writeMs)
      return hasJoined ? undefined : CANNOT_RUN_TWICE
    },
  },
  'kill-leader': {
    causesRetry: true,
    whyNot: needsReplicas,
    // If the coordinator died too, the application would repeat its work, and hide the loss.
    async prepare(check, { groups }, { node }) {
      for (const group of groups)
        await check.cluster.moveCoordinator(group, otherBroker(check, node))
    },
    async play(stage) {
      const { cluster, kit, run, place, strike, release, request } = stage
      const ids = cluster.nodes.map(({ id }) => id)
      run.journal.tell(`broker ${place.node} is cut off from its followers, and gets ${request}`)
      cluster.network.partition([[place.node], ids.filter((id) => id !== place.node)])
      release()
      await stage.quiet(BRIEFLY_MS)
      strike(`broker ${place.node} dies, and a follower without that write becomes the leader`)
      cluster.node(place.node).kill()
      cluster.network.heal()
      await run.until(
        () => kit.image()?.brokers().get(place.node)?.fenced === true,
        START_WITHIN_MS,
      )
      await cluster.node(place.node).start()
      await cluster.until.inSync(undefined, { timeoutMs: START_WITHIN_MS })
      run.journal.noteActivity('a change of leaders')
    },
  },
  'move-coordinator': {
    whyNot: (check, baseline) => needsGroup(check, baseline) ?? needsReplicas(check, baseline),
    async play(stage) {
      const { cluster, baseline, place, strike, request } = stage
      const to = otherBroker(stage, place.node)
      await cluster.until.inSync(OFFSETS_TOPIC, { timeoutMs: START_WITHIN_MS })
      for (const group of baseline.groups) await cluster.moveCoordinator(group, to)
      strike(`the group's coordinator moves to broker ${to} while ${request} is on its way`)
    },
  },
} satisfies Record<string, Kind>

export type FaultName = keyof typeof kinds
export const faultKinds: Record<FaultName, Kind> = kinds

export function requestInWords({ api, topics }: Place): string {
  const of = topics.join(' and ')
  if (api === 'Produce') return `its write to ${of}`
  if (api === 'Fetch') return `its fetch from ${of}`
  if (api === 'EndTxn') return 'the end of its transaction'
  return api === 'ShareAcknowledge' ? 'its acknowledgement of records' : 'its commit of offsets'
}
