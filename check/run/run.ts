/** One run of the application on a reset cluster: its processes, its requests and its output. */

import { sleep } from '../../util/timers.ts'
import { UserError } from '../../util/user-error.ts'
import type { Check } from '../model/check.ts'
import type { RunOutput } from '../output/items.ts'
import { type Application, superviseApplication } from './application.ts'
import { driving, type ReadySigns } from './drive.ts'
import { type ProxyExchange, watchExchanges } from './exchanges.ts'
import { openJournal, partitionLabel, type RunJournal } from './journal.ts'
import { startingBeforeInput } from './latest.ts'
import { type GroupPosition, readingGroups, readingOutput } from './reading.ts'
import { watchRequests } from './requests.ts'

/** The known behaviour of the application. The optional fields come from earlier runs. */
export type KnownBehaviour = {
  name: string
  /** The records that the topics begin with. */
  setup: RunOutput
  /** The topics that the application reads from their end, without committed offsets. */
  skipped: string[]
  ready?: ReadySigns | undefined
  /** The programs that send requests. It is empty unless there are several. */
  senders?: string[]
  /** The final position of each group. Empty if the application commits no offsets. */
  progress?: Map<string, GroupPosition>
  seriesOf?: (exchange: ProxyExchange) => string | undefined
}

export type CheckRun = Awaited<ReturnType<typeof beginRun>>

const LOOK_EVERY_MS = 20
/** A longer pause between two polls means that this process got no CPU time. */
const STALL_MS = 200
const GRACE_MS = 10_000
/** Brokers look for expired transactions every 10 s. */
const EXPIRY_CHECK_MS = 11_000

export function endsOf(setup: RunOutput): Map<string, number> {
  const places = [...setup.values()].flat().flatMap(({ place }) => place ?? [])
  return new Map(places.map((place) => [partitionLabel(place), place.offset + 1]))
}

/** @param isNewGroup - the application's groups have never committed, as at its very first start */
export async function beginRun(check: Check, known: KnownBehaviour, isNewGroup = false) {
  const { cluster, kit, programs, settings } = check
  const { clock } = kit.world
  settings.signal?.throwIfAborted()
  await cluster.reset()
  await programs.before?.()
  const journal = openJournal(clock)
  const ports = { programs, journal, clock }
  const app = superviseApplication(known.name, { ...ports, onStart: (): void => drive.onStart() })
  const drive = driving({ ...ports, app, startMs: settings.startMs }, known.ready)
  const senderAt = known.senders?.length === 0 ? () => undefined : app.senderAt
  const noteRequest = watchRequests({
    ...ports,
    senderAt,
    starts: app.starts,
    topicNameOf: (id) => kit.image()?.topicById(id)?.name,
    ends: endsOf(known.setup),
    ignore: settings.ignore,
  })
  // After a restart, a consumer that never commits really skips what came meanwhile.
  const moveStart = startingBeforeInput({
    kit,
    hasCommitted: (group) =>
      !isNewGroup && (app.starts() === 1 || known.progress?.has(group) === true),
    seemsEmpty: (topic) => app.starts() === 1 && (isNewGroup || known.skipped.includes(topic)),
  })
  kit.watch = (call, node) => moveStart(noteRequest(call, node))
  return {
    journal,
    app,
    clock,
    drive,
    exchanges: watchExchanges({
      ...ports,
      proxies: programs.proxies,
      senderAt,
      seriesOf: known.seriesOf,
    }),
    ...waiting(check, journal, app),
    ...readingOutput(check, journal),
    ...readingGroups(check, journal, known.setup),
    close(): void {
      drive.close()
      app.signal('SIGKILL')
    },
  }
}

function waiting(
  { cluster, kit, programs, settings, uncovered }: Check,
  journal: RunJournal,
  app: Application,
) {
  const { clock } = kit.world

  let peersSeenAtMs = 0

  /** A connection may last for only one request, so this looks often while the application works. */
  function notePeers(): void {
    const hasWork = journal.inputAtMs !== undefined || journal.places.length > 0
    if (!hasWork || clock.monotonic() - peersSeenAtMs < journal.quietMs() / 8) return
    peersSeenAtMs = clock.monotonic()
    for (const why of app.peers().flatMap((peer) => programs.whyUncovered(peer) ?? []))
      uncovered.add(why)
  }

  /** @returns false if the time has passed first */
  async function until(isOver: () => boolean | Promise<boolean>, mostMs: number): Promise<boolean> {
    let endMs = clock.monotonic() + mostMs
    while (!(await isOver())) {
      settings.signal?.throwIfAborted()
      notePeers()
      const nowMs = clock.monotonic()
      if (nowMs >= endMs) return false
      await sleep(clock, LOOK_EVERY_MS)
      const stallMs = Math.max(0, clock.monotonic() - nowMs - STALL_MS)
      journal.noteStall(stallMs)
      endMs += stallMs
    }
    return true
  }

  async function passTimeouts(): Promise<void> {
    // The session of a member that waits for a rebalance starts only after that rebalance.
    for (const _ of [1, 2]) await cluster.clock.advance(journal.timeoutMs + EXPIRY_CHECK_MS)
  }

  /** Stops all instances, and advances the clock until their sessions and transactions time out. */
  async function stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    app.signal(programs.hasSignals ? signal : 'SIGKILL')
    await until(() => !app.isRunning(), GRACE_MS)
    app.signal('SIGKILL')
    cluster.clearFaults()
    if (!(await until(() => journal.connections === 0 && !app.isRunning(), GRACE_MS))) {
      throw new UserError(
        `${programs.name} was killed, but a client is still connected; run the application itself, not through Docker or a service manager, and stop other clients`,
      )
    }
    for (const proxy of programs.proxies) proxy.disconnectAll()
    await passTimeouts()
  }

  return { until, stop, passTimeouts }
}
