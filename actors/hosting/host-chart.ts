/**
 * Lets all hosts of a chart share it. `provide()` of XState builds the whole chart anew, and a process
 * with three nodes would do that twenty times while it starts. Here it happens once, and each action
 * finds its host by the actor that runs it.
 */
import { type Actor, type ActorOptions, type AnyStateMachine, createActor } from 'xstate'

export type ActionsOf<Chart extends AnyStateMachine> = NonNullable<
  Parameters<Chart['provide']>[0]['actions']
>
type Action = (args: { self: object }, params: unknown) => void
type Actions = Record<string, Action>

type Shared = { chart: AnyStateMachine; hosts: WeakMap<object, Actions> }
const sharedCharts = new WeakMap<AnyStateMachine, Shared>()

/**
 * @param actions what this host does; all hosts of a chart provide the same actions
 * @returns creates actors that run the chart with these actions
 */
export function hostChart<Chart extends AnyStateMachine>(
  chart: Chart,
  actions: ActionsOf<Chart>,
): (options: ActorOptions<Chart>) => Actor<Chart> {
  const own = actions as Actions
  return (options) => {
    const shared = sharedCharts.get(chart) ?? share(chart, Object.keys(own))
    const actor = createActor(shared.chart as Chart, options)
    shared.hosts.set(actor, own)
    return actor
  }
}

/** Lets the next host build the copy again. Tests break `provide` to break what hosts do. */
export const forgetShared = (chart: AnyStateMachine): boolean => sharedCharts.delete(chart)

function share(chart: AnyStateMachine, names: string[]): Shared {
  const hosts: Shared['hosts'] = new WeakMap()
  const passOn = (name: string): [string, Action] => [
    name,
    (args, params) => hosts.get(args.self)?.[name]?.(args, params),
  ]
  const shared = { chart: chart.provide({ actions: Object.fromEntries(names.map(passOn)) }), hosts }
  sharedCharts.set(chart, shared)
  return shared
}
