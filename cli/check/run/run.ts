/** One run of the application on a reset cluster: its processes, its requests and its output. */
import { isInternal, SCHEMAS_TOPIC } from '../../../actors/metadata/topic-names.ts'
import { records } from '../../../runtime/client/records.ts'
import { UserError } from '../../../runtime/system/user-error.ts'
import type { Cluster } from '../../../testkit/cluster/type.ts'
import type { Kit } from '../../../testkit/kit.ts'
import { decoding } from '../../../testkit/schemas/serializers.ts'
import { findLag, whyLagging } from '../../../testkit/until/lag.ts'
import { sleep } from '../../../transport/timers.ts'
import type { Instance, Programs, Settings } from '../common/types.ts'
import { type Item, itemOfRecord, itemsOfResult, type Output, RESULT } from '../output/items.ts'
import { type Journal, nameOf, openJournal } from './journal.ts'

export type Check = { cluster: Cluster; kit: Kit; programs: Programs; settings: Settings }

/** How far a group has come: the topics with committed offsets, and the records that are left. */
export type Progress = { topics: string[]; lag: number }

/** Every look reads and compares all of them. */
export const RECORDS_MAX = 10_000
/** An application in a loop may write any number of duplicates. */
const READ_UP_TO = 5 * RECORDS_MAX
const LOOK_EVERY_MS = 20
const GRACE_MS = 10_000
/** Brokers look for expired transactions every 10 s. */
const EXPIRY_CHECK_MS = 11_000

/** Kafka Streams purges these topics, and their records contain offsets and times. */
export const isOfStreams = (topic: string, groups: ReadonlySet<string>): boolean =>
  /-(changelog|repartition)$/.test(topic) && [...groups].some((id) => topic.startsWith(`${id}-`))

export const topicsIn = ({ image }: Kit): string[] =>
  Array.from(image()?.topics() ?? [], ({ name }) => name).filter(
    (name) => !isInternal(name) && name !== SCHEMAS_TOPIC,
  )

/** Reads the topics as a consumer with `read_committed` does. */
export async function readTopics({ kit }: Check, topics: readonly string[]): Promise<Output> {
  const output: Output = new Map()
  for (const topic of topics) {
    const found = await records(kit.client(), topic, {
      isolation: 'read_committed',
      to: READ_UP_TO,
    })
    await decoding(kit.registry, topic)(found)
    if (found.length > 0)
      output.set(
        topic,
        found.map((each) => itemOfRecord(topic, each)),
      )
  }
  return output
}

export async function readResult({ programs }: Check): Promise<Item[]> {
  const lines = itemsOfResult((await programs.result?.()) ?? '')
  if (lines.length <= READ_UP_TO) return lines
  throw new UserError(`--result prints more than ${READ_UP_TO} lines; print a summary`)
}

export type Run = Awaited<ReturnType<typeof beginRun>>

/** @param setup the records that the topics begin with */
export async function beginRun(check: Check, setup: Output, name: string) {
  const { cluster, kit, programs, settings } = check
  const { clock } = kit.world
  settings.signal?.throwIfAborted()
  await cluster.reset()
  await programs.before?.()
  const places = [...setup.values()].flat().flatMap(({ place }) => place ?? [])
  const journal = openJournal({
    clock,
    topicNameOf: (id) => kit.image()?.topicById(id)?.name,
    ends: new Map(places.map((place) => [nameOf(place), place.offset + 1])),
    ignore: settings.ignore,
  })
  kit.watch = journal.watch

  /** @returns false if the time has passed first */
  async function until(isOver: () => boolean | Promise<boolean>, mostMs: number): Promise<boolean> {
    for (
      const endMs = clock.monotonic() + mostMs;
      !(await isOver());
      await sleep(clock, LOOK_EVERY_MS)
    ) {
      settings.signal?.throwIfAborted()
      if (clock.monotonic() >= endMs) return false
    }
    return true
  }

  async function passTimeouts(): Promise<void> {
    // A member that was waiting for a rebalance begins its session when that has ended.
    for (const _ of [1, 2]) await cluster.clock.advance(journal.timeoutMs + EXPIRY_CHECK_MS)
  }

  const app = supervise(programs, journal, name)

  /** Ends all instances. Then their sessions and transactions time out, as they would within minutes. */
  async function stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    app.signal(programs.hasSignals ? signal : 'SIGKILL')
    await until(() => !app.isRunning(), GRACE_MS)
    app.signal('SIGKILL')
    cluster.clearFaults()
    if (!(await until(() => journal.connections === 0 && !app.isRunning(), GRACE_MS))) {
      throw new UserError(
        `${name} was killed, but a client is still connected; run the application itself, not through Docker or a service manager, and stop other clients`,
      )
    }
    await passTimeouts()
  }

  return { journal, app, clock, until, stop, passTimeouts, ...reading(check, journal) }
}

function supervise(programs: Programs, journal: Journal, name: string) {
  const running = new Set<Instance>()
  const toldToEnd = new WeakSet<Instance>()
  let latest: { instance: Instance; failure?: string | undefined } | undefined
  return {
    /** @param isBeside another instance keeps its partitions meanwhile */
    start(isBeside = false): Instance {
      const instance = programs.start()
      running.add(instance)
      latest = { instance }
      if (!isBeside) journal.positions.clear()
      journal.add({ kind: 'start' })
      journal.noteActivity('its start')
      journal.isStarting = true
      void instance.ended.then((failure) => {
        running.delete(instance)
        journal.isStarting = false
        latest = { instance, failure }
        const who = running.size > 0 ? 'one instance' : name
        if (!toldToEnd.has(instance)) journal.tell(`${who} ${failure ?? 'exits with code 0'}`)
      })
      return instance
    },
    isRunning: (): boolean => running.size > 0,
    instances: (): number => running.size,
    /** How the latest instance has ended, unless that was with the code 0. */
    failure: () => latest?.failure,
    lastOutput: (): string => latest?.instance.lastOutput() ?? '',
    signal(signal: Parameters<Instance['signal']>[0]): void {
      for (const each of running) {
        if (signal === 'SIGTERM' || signal === 'SIGKILL') toldToEnd.add(each)
        each.signal(signal)
      }
    },
  }
}

function reading(check: Check, journal: Journal) {
  const { kit, programs, settings } = check
  async function committedOf(group: string) {
    const found = await findLag(kit.client(), group)
    const isLagAtMost = async (recordsMax: number) =>
      (await whyLagging(kit.client(), found, { recordsMax, hasTransactions: true })) === undefined
    const partitions = found?.partitions ?? []
    const topics = partitions.flatMap(({ topic, committed }) => (committed ? topic : []))
    return { topics, lag: partitions.reduce((sum, { lag }) => sum + (lag ?? 0), 0), isLagAtMost }
  }
  return {
    /** Undefined if the group has committed nothing. */
    async progressOf(group: string): Promise<Progress | undefined> {
      const { topics, lag, isLagAtMost } = await committedOf(group)
      if (topics.length === 0) return undefined
      return { topics, lag: (await isLagAtMost(0)) ? 0 : lag }
    },
    /** The lag of a group without members leaves out the topics that it has not begun. */
    async hasReached(group: string, wanted: Progress): Promise<boolean> {
      const { topics, isLagAtMost } = await committedOf(group)
      return wanted.topics.every((each) => topics.includes(each)) && isLagAtMost(wanted.lag)
    },
    /** @param mayFail the result counts as empty if it fails, because a running application may lock its database */
    async readOutput(mayFail = false): Promise<Output> {
      const written = new Set(
        journal.places.flatMap(({ api, topics }) => (api === 'Produce' ? topics : [])),
      )
      const isCompared = (topic: string) =>
        written.has(topic) &&
        !isOfStreams(topic, journal.groups) &&
        !settings.ignore.includes(topic)
      const output = await readTopics(check, topicsIn(kit).filter(isCompared))
      if (programs.result === undefined) return output
      return output.set(
        RESULT,
        await readResult(check).catch((why) => (mayFail ? [] : Promise.reject(why))),
      )
    },
    /** The diagnosis of the first group that has one. */
    async diagnosis(): Promise<string | undefined> {
      for (const group of journal.groups) {
        const waiting = kit.until.lag(group, 0, { timeoutMs: 1 })
        const why = await waiting.then(
          () => undefined,
          ({ message }: Error) => message,
        )
        if (why !== undefined) return why.replace(/^waited \S+ s: /, '').replace(/\.$/, '')
      }
      return undefined
    },
  }
}
