/** Asks only the brokers that run, because a frozen one would keep the page waiting. */
import type { ClusterObserver } from '../../../observe/cluster.ts'
import type { AnswerTo, InputOf, Question } from '../../../observe/model/questions.ts'
import { UserError } from '../../../system/user-error.ts'

export type Brokers = Awaited<ReturnType<typeof brokersOf>>

export async function brokersOf(observer: ClusterObserver) {
  const all = (await observer.watch()).nodes.filter(({ isBroker }) => isBroker)
  const running = all.filter(({ condition }) => condition === 'running')
  const ids = running.map(({ id }) => id)
  return {
    all,
    running,
    isRunning: (id: number) => ids.includes(id),
    /** Leaves out the brokers that do not answer. */
    async ask<Name extends Question>(name: Name, inputOf: (broker: number) => InputOf<Name>) {
      const asking = ids.map(async (node): Promise<[number, AnswerTo<Name>][]> => {
        try {
          return [[node, await observer.ask(node, name, inputOf(node))]]
        } catch (why) {
          if (why instanceof UserError) return []
          throw why
        }
      })
      return new Map((await Promise.all(asking)).flat())
    },
  }
}
