/**
 * The faults that a search can try, the likeliest first. Each entry describes its fault completely,
 * so no other code depends on a fault's name.
 */
import type { FaultEffect } from '../../testkit/faults/types.ts'
import type { Baseline } from '../learn/learn.ts'
import type { Check } from '../model/check.ts'
import type { InjectionApi, SeenProducer } from '../run/journal.ts'
import * as plays from './plays.ts'

/** `eachStep` begins in the middle, and takes as many requests in a row as one input causes. */
export type FaultPosition = 'first' | 'middle' | 'last' | 'eachStep'
type Query<Reply> = (check: Check, baseline: Baseline) => Reply

export type FaultKind = {
  /** The APIs that can get this fault. A pass requires the first one in use, unless `required` has one. */
  at: readonly [InjectionApi, ...InjectionApi[]]
  /** A pass requires the fault at these positions, in each topic, group or kind of request. */
  required?: Partial<Record<InjectionApi, readonly FaultPosition[]>>
  /** With exactly-once, a pass needs these too. */
  requiredIfExact?: FaultKind['required']
  /** False if the fault cannot reveal anything in this application. */
  fits?: Query<boolean>
  /** Why the fault is impossible with this application or cluster. */
  whyNot?: Query<string | undefined>
  /** The requests make a finding likely, so the fault is tried first, and at more positions. */
  isSuggested?: Query<boolean>
  /** What happens to the request in addition to being held. */
  effect?(api: InjectionApi): FaultEffect
  /** Later requests of that API are held too. */
  holdsLater?: true
  /** Runs before the application starts. @param node - the broker that got the request without faults */
  prepare?(check: Check, baseline: Baseline, node: number): Promise<unknown>
  /** @returns why the fault had no effect, if so */
  play(held: plays.HeldRun): Promise<string | undefined> | Promise<void>
  harm: 'kill' | 'stop' | 'failure' | 'lostWrite' | 'rebalance' | 'delay'
  /** Who gets an error: the Kafka client, which retries, or the application's own code. */
  errorReaches?: 'client' | 'application'
  /** Brokers accept the second batch of a new idempotent producer if its first was rejected. */
  rejectsBatch?: true
  /** The request gets an error response, so the proxy must know its protocol. */
  rejectsAtProxy?: true
  /** The driver's retries fail too, so that the error reaches the application. */
  breaksRetries?: true
  /** The groups have never committed. With all other faults, they seem to have done so before the input came. */
  isNewGroup?: true
}

/** A commit that comes later than this after the input comes from a timer, or follows slow work. */
const TIMER_MS = 400

const needsSignals: Query<string | undefined> = ({ programs }) =>
  programs.hasSignals ? undefined : 'Windows has no such signal'

const needsGroup: Query<string | undefined> = (_, { groups }) =>
  groups.length > 0 ? undefined : 'the application has no lasting group'

const needsSecondInstance: Query<string | undefined> = (check, baseline) =>
  needsGroup(check, baseline) ??
  (baseline.fixedPort === undefined
    ? undefined
    : `a second instance would need port ${baseline.fixedPort} too`)

const needsReplicas: Query<string | undefined> = ({ kit }, { expected }) => {
  const isAlone = (name: string) =>
    kit.image()?.topicByName(name)?.partition(0)?.replicas.length === 1
  if (kit.running().length < 3) return 'it needs three brokers'
  return [...expected.keys()].some(isAlone) ? 'a topic has only one replica' : undefined
}

const consumes: Query<boolean> = (_, { readers }) => readers.size > 0

/** The work may go to a database without a proxy. Then no request marks the middle of the work. */
const mayCommitDuringWork: Query<boolean> = ({ programs }, { gaps }) =>
  programs.result !== undefined && gaps.commitMs >= TIMER_MS

const hasProducer = ({ producers }: Baseline, fits: (producer: SeenProducer) => boolean) =>
  [...producers.values()].some(fits)

const table = {
  'kill-before': {
    at: ['Produce', 'Proxy', 'OffsetCommit', 'EndTxn', 'ShareAcknowledge', 'Fetch'],
    required: {
      Produce: ['eachStep', 'first'],
      Proxy: ['eachStep'],
      OffsetCommit: ['middle'],
      EndTxn: ['middle'],
      ShareAcknowledge: ['middle'],
    },
    effect: () => ({ disconnect: 'before' }),
    play: plays.killBefore,
    harm: 'kill',
  },
  'final-error': {
    at: ['Produce'],
    // Later input may hide a stall, so it can show only at the last write.
    required: { Produce: ['eachStep', 'last', 'first'] },
    effect: () => ({ error: plays.FINAL_ERROR }),
    play: plays.rejectFinally,
    harm: 'failure',
    errorReaches: 'application',
  },
  disconnect: {
    at: ['Proxy'],
    required: { Proxy: ['eachStep'] },
    effect: () => ({ disconnect: 'before' }),
    play: plays.disconnect,
    harm: 'failure',
    errorReaches: 'application',
  },
  'error-response': {
    at: ['Proxy'],
    required: { Proxy: ['eachStep'] },
    rejectsAtProxy: true,
    play: plays.rejectAtProxy,
    harm: 'failure',
    errorReaches: 'application',
  },
  outage: {
    at: ['Proxy'],
    required: { Proxy: ['eachStep'] },
    effect: () => ({ disconnect: 'before' }),
    breaksRetries: true,
    play: plays.disconnect,
    harm: 'failure',
    errorReaches: 'application',
  },
  'kill-after': {
    at: ['OffsetCommit', 'EndTxn', 'ShareAcknowledge', 'Produce', 'Proxy', 'TxnOffsetCommit'],
    required: {
      OffsetCommit: ['first'],
      EndTxn: ['middle'],
      ShareAcknowledge: ['middle'],
      Produce: ['middle'],
    },
    requiredIfExact: { Proxy: ['middle'] },
    effect: () => ({ after: true }),
    play: plays.killAfter,
    harm: 'kill',
  },
  'kill-new-group': {
    at: ['Fetch'],
    required: { Fetch: ['first'] },
    fits: (_, { progress }) => progress.size > 0,
    isNewGroup: true,
    holdsLater: true,
    effect: () => ({ disconnect: 'before' }),
    play: plays.killNewGroup,
    harm: 'kill',
  },
  pause: {
    at: ['Fetch'],
    required: { Fetch: ['first'] },
    fits: mayCommitDuringWork,
    whyNot: needsSignals,
    holdsLater: true,
    play: plays.pauseInWork,
    harm: 'kill',
  },
  'late-input': {
    at: ['Fetch'],
    required: { Fetch: ['first'] },
    fits: mayCommitDuringWork,
    holdsLater: true,
    play: plays.delayInput,
    harm: 'kill',
  },
  'lost-answer': {
    at: ['Produce', 'Proxy', 'EndTxn', 'OffsetCommit', 'Fetch'],
    required: { Produce: ['middle'] },
    requiredIfExact: { Proxy: ['middle'] },
    isSuggested: ({ settings }, baseline) =>
      settings.expect === 'exactly-once' && hasProducer(baseline, (each) => !each.isIdempotent),
    effect: () => ({ after: true, disconnect: 'after' }),
    play: plays.loseResponse,
    harm: 'failure',
    errorReaches: 'client',
  },
  error: {
    at: ['Produce', 'Fetch', 'OffsetCommit', 'EndTxn'],
    // Only an early write can be overtaken.
    required: { Produce: ['first', 'middle'] },
    isSuggested: (_, { isJob }) => isJob,
    effect: (api) => ({ error: plays.retriableError(api) }),
    play: plays.rejectOnce,
    harm: 'failure',
    errorReaches: 'client',
    rejectsBatch: true,
  },
  'kill-leader': {
    at: ['Produce'],
    required: { Produce: ['middle'] },
    whyNot: needsReplicas,
    isSuggested: (_, baseline) => hasProducer(baseline, ({ acks }) => acks !== 'all'),
    // If the coordinator died too, the application would repeat its work, and hide the loss.
    prepare: plays.moveCoordinatorsFrom,
    play: plays.killLeader,
    harm: 'lostWrite',
    errorReaches: 'client',
  },
  sigterm: {
    at: ['Produce', 'Proxy', 'OffsetCommit'],
    required: { Produce: ['middle'] },
    whyNot: needsSignals,
    effect: (api) => ({ error: plays.retriableError(api) }),
    play: plays.terminateApplication,
    harm: 'stop',
    rejectsBatch: true,
  },
  zombie: {
    at: ['Produce', 'Proxy', 'Fetch'],
    fits: consumes,
    whyNot: (check, baseline) =>
      needsSignals(check, baseline) ?? needsSecondInstance(check, baseline),
    effect: () => ({ after: true }),
    play: plays.makeZombie,
    harm: 'rebalance',
  },
  'second-instance': {
    at: ['Produce', 'Proxy', 'OffsetCommit'],
    fits: consumes,
    whyNot: needsSecondInstance,
    play: plays.addInstance,
    harm: 'rebalance',
  },
  'late-answer': {
    at: ['Produce', 'Proxy'],
    effect: () => ({ after: true }),
    play: plays.delayResponse,
    harm: 'delay',
  },
  'move-coordinator': {
    at: ['OffsetCommit', 'TxnOffsetCommit'],
    whyNot: (check, baseline) => needsGroup(check, baseline) ?? needsReplicas(check, baseline),
    play: plays.moveCoordinator,
    harm: 'delay',
  },
} satisfies Record<string, FaultKind>

export type FaultName = keyof typeof table
export const faultKinds: Record<FaultName, FaultKind> = table
export const faultNames = Object.keys(table) as FaultName[]
