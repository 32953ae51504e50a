/** The options of `checkApplication`, and of the section `check` in a setup file. */
import * as v from 'valibot'
import type { ClusterOptions } from '../testkit/cluster/options.ts'
import { type Duration, durationShape, parseDuration } from '../util/duration.ts'
import {
  callback,
  either,
  flag,
  isObject,
  list,
  name,
  named,
  noSuch,
  type OptionsOf,
  oneOf,
  oneOrList,
  options,
  type Shape,
  satisfying,
  text,
  whole,
} from '../util/shape.ts'
import { type CheckProgress, expectations } from './model/types.ts'

const duration = () => v.optional(durationShape() as Shape<Duration>)

const command = () =>
  v.pipe(
    either(
      "a list, such as ['node', 'billing.js'], or a line for the shell",
      list(text(), 'a list'),
      text(),
    ),
    v.check(([program]) => Boolean(program), 'name a program'),
  )

/** The usual message would show the value, with its passwords. */
const variables = (): Shape<Record<string, string>> =>
  v.pipe(
    v.custom<Record<string, string>>(isObject, "write an object, such as { PORT: '0' }"),
    named(text(), 'an object'),
  )

export const checkFields = () => ({
  /**
   * The application and its arguments, or a shell command. Absent: `programs` or the setup file names it.
   * @example ['node', 'billing.js']
   */
  command: v.optional(command()),
  /**
   * The commands of an application that has several, by their names.
   * @example { api: 'node api.js', relay: 'node relay.js' }
   */
  programs: v.optional(named(command(), "an object such as { api: 'node api.js' }")),
  /** Further variables for the application and the other commands. */
  env: v.optional(variables()),
  /** The directory in which they run. Commands of the setup file run in its directory. */
  cwd: v.optional(name('folder')),
  /** A setup file with the application's input. Its section `check` may hold options. */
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
  /** Resets the application's database before each run: a shell command, or a function. */
  before: v.optional(either('a command or a function', name('command'), callback<() => unknown>())),
  /** Returns the lines to compare after each run: a shell command, or a function. */
  result: v.optional(
    either('a command or a function', name('command'), callback<() => string | Promise<string>>()),
  ),
  /**
   * Sends input from outside: a shell command that prints each acknowledged id, or a function that reports it. The
   * signal aborts when the run is over.
   */
  drive: v.optional(
    either(
      'a command or a function',
      name('command'),
      callback<(acknowledge: (id: string | number) => void, signal: AbortSignal) => unknown>(),
    ),
  ),
  /** A port, a URL or a shell command that shows when `drive` may begin. */
  ready: v.optional(either('a port, a URL or a command', name('command'), whole(1, 65_535))),
  /** Variables with the address of a database or a service, whose requests get faults too. */
  proxy: v.optional(oneOrList(name('variable'))),
  /**
   * Addresses whose connections need no faults, such as that of telemetry: a port, or a host with its port.
   * @example 'localhost:4318'
   */
  ignoreAddress: v.optional(
    oneOrList(either('a port or an address', name('address'), whole(1, 65_535))),
  ),
  /** Further variables in which the application finds a broker. */
  brokersEnv: v.optional(oneOrList(name('variable'))),
  /** Ends the search at its first finding. */
  bail: v.optional(flag()),
  /** The search ends after this time. Absent: it lasts until each kind of fault has been tried. */
  time: duration(),
  /**
   * How long the application may take to start.
   * @default '90s'
   */
  startTime: duration(),
  /** How long the application may be silent while it still has work. */
  quiet: duration(),
  /** Injects only this fault. Use the `replay` of a finding. */
  replay: v.optional(name('fault')),
  /** Ends the search early. The result has the findings so far. */
  signal: v.optional(
    satisfying<AbortSignal>('an AbortSignal', (given) => 'throwIfAborted' in Object(given)),
  ),
  onProgress: v.optional(callback<(progress: CheckProgress) => void>()),
})
export type CheckOptions = OptionsOf<typeof checkFields>

export function sectionShape() {
  const { cwd, setup, cluster, replay, signal, onProgress, ...fields } = checkFields()
  // Require a unit, because a user who writes 30 probably means seconds.
  const time = v.optional(
    satisfying<Duration>('a duration with its unit, such as 30s', (given) =>
      Boolean(parseDuration(String(given))),
    ),
  )
  const isFlag = (key: string) => /^(replay|json|console|port|brokers)$/.test(key)
  return options(
    { ...fields, time, quiet: time, startTime: time },
    {
      expected: 'an object, such as { command: node billing.js }',
      hint: (key) =>
        isFlag(key)
          ? `give --${key} on the command line`
          : noSuch(key, 'option', Object.keys(fields)),
    },
  )
}
