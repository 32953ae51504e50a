/**
 * Probes other nodes a few times a second and tells which processes have ended. A node has one
 * prober: the active controller watches brokers, voters watch their leader. Standby controllers
 * watch both, so that they know which nodes run when they take over.
 *
 * A node whose message has just arrived is not probed, because the message proves that it runs. If
 * two nodes watch each other, only one has to probe. If a request finds nobody, its target is
 * probed at once.
 *
 * While a node is suspected, all targets are probed at every tick, even if the last probe is still
 * unanswered: a probe that was under way when its target ended is never answered, and waiting for
 * it would cost another grace period. There is one chart for each incarnation. A verdict is ignored
 * if the link was down or the event loop stood still since the probe left.
 */
import type { ActorRefFrom } from 'xstate'
import { probe } from '../../machines/probe.ts'
import type { Endpoint, Probes } from '../../transport/links/link.ts'
import { invariant } from '../common/invariant.ts'
import { hostChart } from '../hosting/host-chart.ts'
import type { Transitions } from '../hosting/transitions.ts'
import type { Clock } from '../ports/clock.ts'
import type { Random } from '../ports/random.ts'
import { createTicker } from './ticker.ts'
import { createWatchers, type Watch, type Watched } from './watchers.ts'

export type ProberOf = {
  link: Pick<Probes, 'self' | 'probe' | 'lastHeard' | 'onNobodyThere' | 'isUp' | 'onChange'>
  clock: Clock
  random: Pick<Random, 'below'>
  /**
   * Nodes that are probed while one is suspected. Their answers show that messages of others reach
   * this node.
   */
  witnesses?(): Iterable<Endpoint>
  intervalMs: number
  /**
   * How long probes must fail before a process counts as ended. Longer than a client's reconnect.
   */
  graceMs: number
  /**
   * If a tick is later than this, the event loop has stalled. Half of it restarts the grace period.
   */
  stallMs?: number
  halt: (why: unknown) => void
  transitions?: Transitions | undefined
}

export type Prober = {
  readonly intervalMs: number
  watch(of: Watched): Watch
  /**
   * Reports every node that was heard since the last tick, in case a listener acts on an old
   * verdict.
   */
  listen(): void
  /** The chart's state, for metrics and consoles; undefined if nobody watches the node. */
  stateOf(target: Endpoint): string | undefined
  close(): void
}

const NEVER = Number.NEGATIVE_INFINITY

type Row = {
  target: Endpoint
  actor: ActorRefFrom<typeof probe>
  /** Ignore what was heard before this time: the link was down or the event loop stood still. */
  validSince: number
  /** The `heardAt` of the last event, so that the chart gets each sign of life once. */
  reportedAt: number
  askedAt: number
  /** When the unanswered probes were sent, for at most one grace period. */
  open: number[]
}

/** Time between probes of a node that never answered or has ended. It will make itself heard. */
const ABSENT_MS = 1_000
/** Time between probes of a suspected node, however many requests find nobody there. */
const SUSPECT_PROBE_MS = 10

/** Remembers when each node was last heard. If no other node is heard, this one may be cut off. */
function createWitnesses() {
  const heardAt = new Map<number, number>()
  return {
    note({ nodeId }: Endpoint, at: number): void {
      heardAt.set(nodeId, Math.max(at, heardAt.get(nodeId) ?? at))
    },
    /** When any node but the target was last heard. */
    lastBeside({ nodeId }: Endpoint): number {
      let latest = NEVER
      for (const [id, at] of heardAt) if (id !== nodeId && at > latest) latest = at
      return latest
    },
    clear: () => heardAt.clear(),
  }
}

export function createProber(of: ProberOf): Prober {
  const { link, clock, random, intervalMs, graceMs, stallMs = graceMs, halt } = of
  invariant(graceMs > intervalMs, 'the grace period is longer than the interval between probes', {
    graceMs,
    intervalMs,
  })
  const rows = new Map<string, Row>()
  const watchers = createWatchers(link.self.nodeId)
  const ticker = createTicker(clock, intervalMs, tick)
  const witnesses = createWitnesses()
  /**
   * Rises whenever the link was down or the loop stood still. Verdicts on earlier probes are void.
   */
  let linkGeneration = 0
  let validSince = clock.monotonic()
  let isOpen = true

  const charts = hostChart(of, probe, {
    actions: {
      reportDead: ({ self }) => watchers.notifyDead(rowOf(self.id).target),
      reportAlive: ({ self }) => watchers.notifyAlive(rowOf(self.id).target),
      askNow: ({ self }) => look(rowOf(self.id)),
      unexpected: ({ event }) =>
        invariant(false, 'X1: the chart of a probe handles each event', event),
    },
  })
  const rowOf = (incarnationId: string): Row => {
    const row = rows.get(incarnationId)
    invariant(row !== undefined, 'each probed incarnation has a row', { incarnationId })
    return row
  }

  function open(target: Endpoint): void {
    const { nodeId, incarnationId } = target
    const actor = charts.create({
      id: incarnationId,
      entity: { nodeId, incarnationId },
      input: { graceMs },
    })
    const row = {
      target,
      actor,
      validSince,
      reportedAt: NEVER,
      askedAt: NEVER,
      open: [],
    }
    rows.set(incarnationId, row)
    actor.start()
    noteContact(row)
  }

  function invalidateProbes(): void {
    linkGeneration++
    validSince = clock.monotonic()
    witnesses.clear()
    for (const row of rows.values()) {
      row.validSince = validSince
      row.open = []
      row.askedAt = NEVER
      row.actor.send({ type: 'blinded' })
    }
  }

  function tick(lateMs: number): void {
    const now = clock.monotonic()
    if (lateMs > stallMs) invalidateProbes()
    else if (lateMs > stallMs / 2) {
      for (const { actor } of rows.values()) actor.send({ type: 'delayed', at: now })
    }
    listen()
    watchers.choose((target) => {
      if (!rows.has(target.incarnationId)) open(target)
    })
    dropUnwatched()
    for (const { target, actor } of rows.values()) {
      if (actor.getSnapshot().hasTag('dead')) watchers.notifyDead(target)
    }
    if (!link.isUp()) return
    const isSuspecting = isAnySuspected()
    for (const row of rows.values()) if (isSuspecting || isDue(row, now)) ask(row).catch(halt)
    if (isSuspecting) for (const witness of of.witnesses?.() ?? []) askWitness(witness).catch(halt)
  }

  /** Drops the rows of nodes that nobody watches. */
  function dropUnwatched(): void {
    for (const [incarnationId, { actor }] of rows) {
      if (watchers.wants(incarnationId)) continue
      rows.delete(incarnationId)
      actor.stop()
    }
  }

  function look(row: Row): void {
    noteContact(row)
    if (link.isUp()) ask(row).catch(halt)
  }

  function probeSuspect(nodeId: number): void {
    if (!isOpen || !link.isUp()) return
    const now = clock.monotonic()
    for (const row of rows.values()) {
      const { target, actor, askedAt } = row
      const isSuspect = target.nodeId === nodeId && actor.getSnapshot().value === 'alive'
      if (isSuspect && now - askedAt >= SUSPECT_PROBE_MS) ask(row).catch(halt)
    }
  }

  function isDue({ target, actor, askedAt }: Row, now: number): boolean {
    if (actor.getSnapshot().value !== 'alive') return now - askedAt >= ABSENT_MS
    return now - (link.lastHeard(target) ?? NEVER) >= watchers.silenceMsMax(target, intervalMs / 2)
  }

  function listen(): void {
    for (const row of rows.values()) noteContact(row)
  }

  /** Tells the chart that its target was heard, unless that was before `validSince`. */
  function noteContact(row: Row): void {
    const heardAt = link.lastHeard(row.target)
    if (heardAt === undefined || heardAt <= row.validSince) return
    witnesses.note(row.target, heardAt)
    if (row.actor.getSnapshot().value === 'alive' || heardAt === row.reportedAt) return
    row.reportedAt = heardAt
    row.actor.send({ type: 'heard', heardAt })
  }

  async function ask(row: Row): Promise<void> {
    const sentAt = clock.monotonic()
    const seenWith = linkGeneration
    row.askedAt = sentAt
    row.open.push(sentAt)
    const verdict = await link.probe(row.target, graceMs)
    if (seenWith !== linkGeneration || rows.get(row.target.incarnationId) !== row) return
    row.open.splice(row.open.indexOf(sentAt), 1)
    const at = clock.monotonic()
    if (verdict === 'alive') witnesses.note(row.target, at)
    noteContact(row)
    if (verdict === 'silent') row.actor.send({ type: 'silent', sentAt })
    if (verdict !== 'noResponders') return
    const { suspectedAt } = row.actor.getSnapshot().context
    const isAnotherOpen = row.open.some((sent) => sent >= suspectedAt)
    const witnessedAt = witnesses.lastBeside(row.target)
    row.actor.send({ type: 'noResponders', sentAt, at, witnessedAt, isAnotherOpen })
  }

  async function askWitness(witness: Endpoint): Promise<void> {
    const seenWith = linkGeneration
    const verdict = await link.probe(witness, graceMs)
    if (verdict === 'alive' && seenWith === linkGeneration)
      witnesses.note(witness, clock.monotonic())
  }

  const isAnySuspected = (): boolean =>
    [...rows.values()].some(({ actor }) => actor.getSnapshot().value === 'suspected')

  link.onChange(() => {
    if (isOpen) invalidateProbes()
  })
  link.onNobodyThere(probeSuspect)

  return {
    intervalMs,
    watch(watched) {
      const watch = watchers.add(watched, () => {
        dropUnwatched()
        if (watchers.isEmpty()) ticker.stop()
      })
      // Start at a random time. Otherwise two nodes that start together would always probe each
      // other.
      if (isOpen && !ticker.isRunning()) ticker.start(intervalMs - random.below(intervalMs))
      return watch
    },
    listen,
    stateOf: ({ incarnationId }) => rows.get(incarnationId)?.actor.getSnapshot().value,
    close() {
      isOpen = false
      watchers.clear()
      dropUnwatched()
      ticker.stop()
    },
  }
}
