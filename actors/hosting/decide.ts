/**
 * Lets a chart decide about one event. The actor lives only for this decision: the state stays in a
 * row, where a failed change can undo it (`change.ts`).
 */
import type {
  ActorOptions,
  AnyMachineSnapshot,
  AnyStateMachine,
  EventFromLogic,
  InputFrom,
  StateValueFrom,
} from 'xstate'
import type { Environment } from '../coordinators/group/common/environment.ts'
import { type ActionsOf, hostChart } from './host-chart.ts'

type Decision<Chart extends AnyStateMachine> = {
  id: string
  input: InputFrom<Chart>
  event: EventFromLogic<Chart>
  actions: ActionsOf<Chart>
}

/** @returns the next state. @throws the error of an action */
export function decide<Chart extends AnyStateMachine>(
  { clock, inspect }: Environment,
  chart: Chart,
  { id, input, event, actions }: Decision<Chart>,
): StateValueFrom<Chart> {
  const actor = hostChart(chart, actions)({ id, input, clock, inspect } as ActorOptions<Chart>)
  // Without an observer, XState would throw the error once more, from a timer.
  actor.subscribe({ error() {} })
  actor.start().send(event)
  const { status, error, value }: AnyMachineSnapshot = actor.getSnapshot()
  if (status === 'error') throw error
  actor.stop()
  return value
}
