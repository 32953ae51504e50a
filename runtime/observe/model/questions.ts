/** The questions that a node answers, in this process or over the link. Both ways are plain JSON. */
import type { EventQuery, Recorded } from './events.ts'
import type { NodeStatus } from './status.ts'

export type Questions = {
  status: { input: object; answer: NodeStatus }
  events: { input: EventQuery; answer: Recorded[] }
}

export type Question = keyof Questions
export type InputOf<Name extends Question> = Questions[Name]['input']
export type AnswerTo<Name extends Question> = Questions[Name]['answer']
