/**
 * Replaces `xstate` inside the packaged library, and builds each chart on first use.
 *
 * XState builds a chart when it is declared, and again when a host provides its actions. Hosts run only the
 * second, and half of the charts never run in a typical test.
 */
import { type AnyStateMachine, setup as eagerSetup } from 'xstate'

export * from 'xstate'

type Implementations = Partial<Record<'actions' | 'actors' | 'delays' | 'guards', object>>

const setupOf = eagerSetup as (given: Implementations) => {
  createMachine(config: object): AnyStateMachine
}

function lazyChart(own: Implementations, config: object): AnyStateMachine {
  const provide = (more: Implementations) =>
    setupOf({
      ...own,
      actions: { ...own.actions, ...more.actions },
      actors: { ...own.actors, ...more.actors },
      delays: { ...own.delays, ...more.delays },
      guards: { ...own.guards, ...more.guards },
    }).createMachine(config)
  let built: AnyStateMachine | undefined
  return new Proxy({} as AnyStateMachine, {
    get(_, name) {
      if (name === 'provide') return provide
      built ??= provide({})
      const member: unknown = Reflect.get(built, name)
      return typeof member === 'function' ? member.bind(built) : member
    },
  })
}

export const setup = (own: Implementations) => ({
  ...setupOf(own),
  createMachine: (config: object) => lazyChart(own, config),
})
