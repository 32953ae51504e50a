import type { AnswerTo, InputOf, Question } from '../model/questions.ts'
import type { History } from './history.ts'
import type { NodeParts } from './parts.ts'

/** One incarnation of a node that is observed. Keep state about it in a `WeakMap` under this object. */
export type Observed = NodeParts & { history: History }

/** Begins to write events into the history. @returns ends that */
export type Recorder = (observed: Observed) => () => void

export type Answering<Name extends Question> = (
  observed: Observed,
  input: InputOf<Name>,
) => AnswerTo<Name> | Promise<AnswerTo<Name>>
