/** The options of `checkApplication`. */
import * as v from 'valibot'
import {
  callback,
  either,
  list,
  name,
  named,
  type OptionsOf,
  oneOf,
  oneOrList,
  type Shape,
  satisfying,
  text,
} from '../../runtime/config/shape.ts'
import type { ClusterOptions } from '../../testkit/cluster/options.ts'
import { type Duration, durationShape } from '../../testkit/common/duration.ts'
import { type CheckProgress, expectations } from './common/types.ts'

const duration = () => v.optional(durationShape() as Shape<Duration>)

export const checkFields = () => ({
  /**
   * The application and its arguments. It finds the brokers in `KAFKA_BROKERS`.
   * @example ['node', 'billing.js']
   */
  command: v.pipe(
    list(text(), "a list, such as ['node', 'billing.js']"),
    v.check(([program]) => Boolean(program), 'name a program'),
  ),
  /** Further variables for the application, and for `before` and `result`. */
  env: v.optional(named(text(), "an object such as { PORT: '0' }")),
  /** The folder in which they run. */
  cwd: v.optional(name('folder')),
  /** A setup file with the application's input. */
  setup: v.optional(name('file')),
  /** Options of `startCluster`, such as `topics` with the input. They replace those of `setup`. */
  cluster: v.optional(satisfying<ClusterOptions>('an object', (given) => Object(given) === given)),
  /**
   * With 'exactly-once', duplicates are findings.
   * @default 'at-least-once'
   */
  expect: v.optional(oneOf('guarantee', expectations)),
  /** The fields that identify a record of the output, such as 'key' or 'orderId'. Absent: they are learned. */
  identity: v.optional(oneOrList(name('field'))),
  /** Topics that are not compared. */
  ignore: v.optional(oneOrList(name('topic'))),
  /** Resets the application's database before each run: a line for the shell, or a function. */
  before: v.optional(either('a command or a function', name('command'), callback<() => unknown>())),
  /** Gives the lines to compare after each run: a line for the shell, or a function. */
  result: v.optional(
    either('a command or a function', name('command'), callback<() => string | Promise<string>>()),
  ),
  /**
   * The search ends after this time. It still repeats a finding.
   * @default '80s'
   */
  time: duration(),
  /** The application may be silent for so long although it has work left. */
  quiet: duration(),
  /** Plays only this fault, which is the `replay` of a finding. */
  replay: v.optional(name('fault')),
  /** Ends the search early. The result has the findings so far. */
  signal: v.optional(
    satisfying<AbortSignal>('an AbortSignal', (given) => 'throwIfAborted' in Object(given)),
  ),
  onProgress: v.optional(callback<(progress: CheckProgress) => void>()),
})
export type CheckOptions = OptionsOf<typeof checkFields>
