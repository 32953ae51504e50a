/** The page and its Worker exchange these messages. */
import type { Action } from './actions.ts'
import type { Chart, Message, View } from './view.ts'

/** Milliseconds of the cluster in one real millisecond. */
export const SPEEDS = [0.02, 0.1, 1, 5] as const

export const LESSONS = [
  'The metadata is a log',
  'An election',
  'A standby controller takes over',
  'A fenced broker',
  'A shrinking ISR',
  'A zombie leader',
  'What acks=1 loses',
  'A rebalance',
] as const

export type Opening =
  | { kind: 'lesson'; lesson: number }
  | { kind: 'free'; seed: number }
  | { kind: 'link'; link: string }

export type Command =
  | { type: 'open'; opening: Opening }
  /** `rewind` replays the run so far from its start, and `skip` goes to the end of a replay. */
  | { type: 'play' | 'pause' | 'step' | 'rewind' | 'skip' }
  /** The button of the lesson's step with this number. */
  | { type: 'continue'; step: number }
  | { type: 'speed'; speed: number }
  /** Whether a step also stops at heartbeats and empty fetches. */
  | { type: 'routine'; isShown: boolean }
  | { type: 'act'; action: Action }

/** During a step, the page shows this chart and these logs first. */
export type Focus = { chart: Chart; log: 'metadata' | 'topics' }

export type LessonView = {
  lesson: number
  step: number
  text: string
  /** Absent while the cluster works, and at the end. */
  button?: string
  isOver: boolean
  focus: Focus
}

export type Frame = {
  state: 'starting' | 'paused' | 'playing' | 'stepping' | 'over'
  /** It has a fraction in slow motion. */
  nowMs: number
  speed: number
  inFlight: Message[]
  /** Absent if nothing has changed since the last one. */
  view?: View
  lesson: LessonView | undefined
  /** Where the replay ends, while one is under way. */
  replayEndMs: number | undefined
  notice: { text: string; isBad: boolean } | undefined
}

/** A call of the console, or `link` for the text of the run so far. */
export type Question = { type: 'ask'; id: number; name: string; input: unknown }

export type ToWorker = Command | Question

export type ToPage =
  | { type: 'frame'; frame: Frame }
  | { type: 'answer'; id: number; answer?: unknown; refusal?: string }
