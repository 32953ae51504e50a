/**
 * Decides whether a replica may lead after a restart. Kafka elects the last in-sync replica with whatever its disk
 * holds, and the others truncate their logs to it. Here it first copies the records that it lacks (P27). If it is
 * damaged, it waits until each other replica has responded, and then leads with the best log (S27).
 *
 * Source: KIP-966 (who is elected), KIP-101 (how logs are compared). Kafka has no such step.
 * In:     the condition of the log, the result of each step, and elections.
 * Out:    steps to run, each of which returns one event, and the reason for each wait.
 *
 * A whole log gets an actor only if another replica offers it records.
 */
import { and, assign, not, or, setup } from 'xstate'
import { effect } from './effect.ts'
import type { LogCondition } from './log-condition.ts'

/**
 * - `only`: the partition has no other replica.
 * - `last`: the partition waits for this replica, as its last in-sync replica, or an eligible one.
 * - `uncleanCandidate`: only an unclean election can choose it, and its topic allows that.
 */
export type Role = 'only' | 'last' | 'uncleanCandidate' | 'follower'

export type Others = {
  haveAllResponded: boolean
  /** The topic allows unclean elections, and this log has records. */
  mayLeadUncleanly: boolean
}

/** `fillsHole`: a whole log with the same end. `otherEnd`: a later leader has replaced this log's end. */
export type Offer = 'none' | 'longer' | 'fillsHole' | 'otherEnd'

export type RecoveryEvent =
  | { type: 'inspected'; condition: LogCondition; role: Role }
  | ({ type: 'responded'; offer: Offer; hasRival: boolean } & Others)
  | ({ type: 'copied' } & Others)
  | ({ type: 'compared'; hasRival: boolean } & Others)
  | { type: 'truncated' | 'askAgain' | 'directoryFailed' }
  | { type: 'elected' | 'anotherElected' | 'removed' }

export type Wait = 'directory' | 'replica' | 'rival'

type Context = {
  /** The partition waits for this replica, and its log has or may have lost records. */
  isDamagedLast: boolean
  hasTruncated: boolean
}

export const replicaRecovery = setup({
  types: {
    context: {} as Context,
    events: {} as RecoveryEvent,
    tags: {} as 'waits',
  },
  guards: {
    lacksDirectory: ({ event }) =>
      event.type === 'inspected' && ['offline', 'onlyFuture'].includes(event.condition),
    isOnlyReplica: ({ event }) => event.type === 'inspected' && event.role === 'only',
    isFollower: ({ event }) => event.type === 'inspected' && event.role === 'follower',
    isDamagedLast: ({ context }) => context.isDamagedLast,
    haveAllResponded: ({ event }) => 'haveAllResponded' in event && event.haveAllResponded,
    mayLeadUncleanly: ({ event }) => 'mayLeadUncleanly' in event && event.mayLeadUncleanly,
    hasOffer: ({ event }) => event.type === 'responded' && event.offer !== 'none',
    fillsHole: ({ event }) => event.type === 'responded' && event.offer === 'fillsHole',
    mustTruncate: ({ context, event }) =>
      event.type === 'responded' && event.offer === 'otherEnd' && !context.hasTruncated,
    hasRival: ({ event }) => 'hasRival' in event && event.hasRival,
  },
  actions: {
    ask: effect(),
    truncate: effect(),
    copy: effect(),
    compare: effect(),
    replaceLogWithHole: effect(),
    keepHole: effect(),
    reportDirectory: effect(),
    explain: effect<{ wait: Wait }>(),
    unexpected: effect(),
    noteDamage: assign({
      isDamagedLast: ({ event }) =>
        event.type === 'inspected' && event.role === 'last' && event.condition !== 'whole',
    }),
    noteTruncation: assign({ hasTruncated: ({ event }) => event.type === 'truncated' }),
  },
}).createMachine({
  id: 'replicaRecovery',
  initial: 'inspecting',
  context: { isDamagedLast: false, hasTruncated: false },
  states: {
    inspecting: {
      on: {
        inspected: [
          { guard: 'isFollower', target: 'follows' },
          { guard: 'lacksDirectory', target: 'waitsForDirectory' },
          {
            guard: 'isOnlyReplica',
            target: 'leads',
            description: 'The rest of the log is better than nothing.',
          },
          { target: 'asking', actions: 'noteDamage' },
        ],
      },
    },
    asking: {
      entry: 'ask',
      on: {
        responded: [
          {
            guard: and([
              'isDamagedLast',
              not(or(['haveAllResponded', 'fillsHole', 'mayLeadUncleanly'])),
            ]),
            target: 'waitsForReplica',
            description: 'It copies nothing yet: with a part of its records it would look whole.',
          },
          {
            guard: and(['isDamagedLast', 'hasRival']),
            target: 'waitsForOperator',
            description: 'Two logs have diverged, or one that cannot be copied may have more.',
          },
          { guard: 'mustTruncate', target: 'truncating' },
          { guard: 'hasOffer', target: 'copying' },
          { guard: 'isDamagedLast', target: 'comparing' },
          { target: 'complete' },
        ],
      },
    },
    truncating: {
      description: 'A replica that cannot prove the end outdated offers records once it is gone.',
      entry: ['replaceLogWithHole', 'truncate'],
      on: { truncated: { target: 'asking', actions: 'noteTruncation' } },
    },
    copying: {
      entry: ['replaceLogWithHole', 'copy'],
      on: {
        truncated: {
          description:
            'The source has deleted all records of this log, so others may now continue it.',
          target: 'asking',
          actions: 'noteTruncation',
        },
        copied: [
          { guard: not('isDamagedLast'), target: 'complete' },
          { guard: or(['haveAllResponded', 'mayLeadUncleanly']), target: 'comparing' },
          { target: 'waitsForReplica' },
        ],
      },
    },
    comparing: {
      description: 'A rival is a log that may have the missing records, but cannot be copied.',
      entry: 'compare',
      on: {
        compared: [
          { guard: 'mayLeadUncleanly', target: 'mayLead' },
          { guard: not('haveAllResponded'), target: 'waitsForReplica' },
          { guard: 'hasRival', target: 'waitsForOperator' },
          { target: 'mayLead' },
        ],
      },
    },
    waitsForReplica: {
      description: 'It asks again when that broker runs, or has been unregistered.',
      tags: 'waits',
      entry: { type: 'explain', params: { wait: 'replica' } },
      on: { askAgain: { target: 'asking', actions: 'noteTruncation' } },
    },
    waitsForOperator: {
      tags: 'waits',
      entry: { type: 'explain', params: { wait: 'rival' } },
      on: { askAgain: { target: 'asking', actions: 'noteTruncation' } },
    },
    waitsForDirectory: {
      description: 'Only the next start reads the directory again.',
      entry: { type: 'explain', params: { wait: 'directory' } },
    },
    mayLead: {
      description: 'The log stays closed, since an eligible replica may still be elected instead.',
      entry: 'reportDirectory',
      on: { elected: 'leads' },
    },
    complete: {
      type: 'final',
      description: 'No running replica has more. The log opens like any other.',
    },
    leads: { type: 'final', entry: 'keepHole' },
    follows: { type: 'final', entry: 'replaceLogWithHole' },
    removed: { type: 'final' },
  },
  on: {
    directoryFailed: '.waitsForDirectory',
    anotherElected: '.follows',
    elected: { description: 'Before metadata.version 3.7, the controller elects any replica.' },
    removed: '.removed',
    '*': { actions: 'unexpected' },
  },
})
