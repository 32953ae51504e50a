/**
 * The progress of one lesson. However it ends, it restores the cluster first.
 *
 * In:  the user's buttons, and the outcomes of the work that the chart has asked for.
 * Out: work to do. Each piece of work answers with exactly one event.
 */
import { assign, setup } from 'xstate'
import { effect } from '../../../../machines/effect.ts'
import type { LessonStep } from '../../../console/model/faults.ts'

type Event =
  | { type: 'continue' | 'abandon' | 'restored' }
  | { type: 'reached'; step: LessonStep }
  | { type: 'failed'; problem: string }

/** A closed page must not leave nodes dead. This is long enough to look at the other pages. */
export const IDLE_MS = 5 * 60_000

export const progress = setup({
  types: { context: {} as { steps: LessonStep[]; problem?: string }, events: {} as Event },
  guards: { isLast: ({ event }) => event.type === 'reached' && event.step.next === undefined },
  actions: {
    takeStep: effect(),
    interrupt: effect(),
    restore: effect(),
    keepStep: assign(({ context: { steps }, event }) =>
      event.type === 'reached' ? { steps: [...steps, event.step] } : {},
    ),
    keepProblem: assign(({ context, event }) =>
      event.type === 'failed' ? { problem: context.problem ?? event.problem } : {},
    ),
    noteIdleness: assign({ problem: `no button was pressed for ${IDLE_MS / 60_000} minutes` }),
  },
}).createMachine({
  id: 'lesson',
  initial: 'working',
  context: { steps: [] },
  states: {
    working: {
      description: 'The lesson acts, and waits until the cluster shows the effect.',
      entry: 'takeStep',
      on: {
        reached: [
          { guard: 'isLast', target: 'restoring', actions: 'keepStep' },
          { target: 'ready', actions: 'keepStep' },
        ],
        failed: { target: 'restoring', actions: 'keepProblem' },
        abandon: 'restoring.interrupting',
      },
    },
    ready: {
      description: 'The user reads the step.',
      after: { [IDLE_MS]: { target: 'restoring', actions: 'noteIdleness' } },
      on: { continue: 'working', abandon: 'restoring' },
    },
    restoring: {
      entry: 'interrupt',
      initial: 'undoing',
      states: {
        interrupting: {
          description: 'The step may still start a node or create the topic, so it must end first.',
          on: { reached: 'undoing', failed: 'undoing' },
        },
        undoing: {
          entry: 'restore',
          on: { restored: '#over', failed: { target: '#over', actions: 'keepProblem' } },
        },
      },
    },
    over: { id: 'over', type: 'final' },
  },
})
