/**
 * Walks the planned paths at the real actor. Each step is caused from outside. Whatever event the
 * hosted chart then receives is also played on the chart alone. Both must agree on state,
 * transitions and effects. The ports must see the work of each effect, in the right order.
 */
import { isDeepStrictEqual } from 'node:util'
import * as assert from 'uvu/assert'
import type { AnyActorRef, AnyMachineSnapshot, AnyStateMachine, EventObject } from 'xstate'
import { type Effect, hearGuards, isTimer, listenToActors, type Move } from './chart.ts'
import type { Coverage } from './coverage.ts'
import { type Bounds, type Plan, planOf, type Step, stepId, timersOf, wayTo } from './plan.ts'

/** One effect, as the ports show it. */
export type Seen = {
  /** Must be visible before the next effect begins: exactly these lines, in this order. */
  now?: string[]
  /**
   * Must be visible when the step is over: a line that begins with this text, for each purpose. A
   * later entry for the same purpose replaces the earlier one; null removes it.
   */
  later?: Record<string, string | null>
}

export type World = {
  /** Returns the effects at the ports since the last call. */
  take(): string[]
  /** Finishes all work that needs no time. */
  settle(): Promise<void>
  /** Runs the next timer and everything that follows at once. @returns false if there is none */
  tick(): Promise<boolean>
  /** Why the node was told to end, if it was. */
  halted(): unknown
  close(): Promise<void> | void
}

/** How to reach the actor of one chart, and how its effects look. */
export type Adapter<W extends World> = Bounds & {
  /** Names this initial state of the actor. */
  name: string
  open(): Promise<W>
  /**
   * True if the actor is stored as a row while it has nothing to decide, and created anew when
   * needed.
   */
  isMadeAnew?: boolean
  /** The actor's id, if a world hosts several of this kind. */
  actorId?: string
  /** Causes the event, from outside if possible. */
  cause(world: W, event: never, before: AnyMachineSnapshot): Promise<void> | void
  /** Whether the received event is the planned one; absent: they must be equal. */
  isSame?(planned: never, heard: EventObject, before: AnyMachineSnapshot): boolean
  /** Returns what must be visible of an effect. Called just before it runs. */
  effect(world: W, effect: Effect): Seen
  /** True for lines that appear in a state without any event. */
  goesOn?(line: string, snapshot: AnyMachineSnapshot, world: W): boolean
  /** Asserts what must hold after each step. */
  holds?(world: W, snapshot: AnyMachineSnapshot): void
}

/** An event that no chart knows. */
const foreign = 'what nobody knows'
const stepsMax = 60
const triesMax = 2
/** Give up a step that many states plan and none can cause after so many tries. */
const triesOfAllMax = 6
const ticksMax = 2_000

type Segment = {
  effect: Effect | undefined
  seen: Seen
  lines: string[]
  /** The chart's state at that moment. */
  at: AnyMachineSnapshot
}

/** Walks until every planned step was taken or turned out to be impossible. */
export async function walk<W extends World>(
  machine: AnyStateMachine,
  adapter: Adapter<W>,
  coverage: Coverage,
  plan: Plan = planOf(adapter),
): Promise<void> {
  const tries = new Map<string, number>()
  const isOpen = ({ key }: Step) => (tries.get(key) ?? 0) < triesMax
  const isWanted = (step: Step) =>
    !coverage.walked.has(step.id) && isOpen(step) && (tries.get(step.id) ?? 0) < triesOfAllMax
  coverage.plan(plan.ids)
  let first = plan.first
  if (coverage.hearsForeign()) await tellForeign()
  // Walk at least once, because the start of the actor must be covered, too.
  do await walkOne()
  while (wayTo(plan, first, isWanted, isOpen) !== undefined)

  /** Sends an unknown event. It must end the node in any state. */
  async function tellForeign(): Promise<void> {
    const live = follow(machine, adapter, plan, coverage)
    try {
      await live.open()
      for (let count = 0; count < stepsMax && !live.isAwake(); count++) {
        const here = plan.keyOf(live.snapshot())
        const [step] = wayTo(plan, here, ({ to }) => to !== here, isOpen) ?? []
        const event = step && plan.eventOf(step, live.snapshot())
        if (event === undefined || !(await live.step(event))) return
      }
      if (await live.tell({ type: foreign })) coverage.toldInside('*')
    } finally {
      await live.close()
    }
  }

  async function walkOne(): Promise<void> {
    coverage.paths++
    const path: string[] = []
    const live = follow(machine, adapter, plan, coverage)
    try {
      const world = await live.open()
      // An actor may make progress by itself when it starts.
      first = plan.keyOf(live.snapshot())
      let way = wayTo(plan, first, isWanted, isOpen)
      for (let count = 0; way !== undefined && count < stepsMax; count++) {
        const [step] = way as [Step]
        const event = plan.eventOf(step, live.snapshot())
        path.push(JSON.stringify(event ?? step.event))
        const isHeard = event !== undefined && (await live.step(event))
        // If the event led to another state than planned, this is not the way.
        const isThere = isHeard && plan.keyOf(live.snapshot()) === step.to
        const isAsPlanned = isThere && coverage.walked.has(step.id)
        if (!isAsPlanned) {
          for (const key of [step.key, step.id]) tries.set(key, (tries.get(key) ?? 0) + 1)
        }
        if (!isHeard || world.halted() !== undefined || live.snapshot().status !== 'active') return
        way = wayTo(plan, plan.keyOf(live.snapshot()), isWanted, isOpen)
      }
    } catch (error) {
      const where = `${adapter.name}, after\n  ${path.join('\n  ')}`
      const { stack, details = '' } = error as Error & { details?: string }
      throw new Error(`${where}\n${details}\n${stack}`)
    } finally {
      await live.close()
    }
  }
}

function follow<W extends World>(
  machine: AnyStateMachine,
  adapter: Adapter<W>,
  { pure }: Plan,
  coverage: Coverage,
) {
  let world: W | undefined
  /** The actor that was reported last. */
  let actor: AnyActorRef | undefined
  let current: AnyMachineSnapshot | undefined
  let segments: Segment[] = []
  let heard: EventObject[] = []
  let wrong: unknown
  /** The events that follow from the one being processed. */
  const queue: EventObject[] = []
  let move: Move | undefined
  let taken: string[] = []
  let effects = 0

  const begin = (effect: Effect | undefined, seen: Seen): void => {
    collect()
    const at = effect === undefined ? current! : moved().snapshot
    segments.push({ effect, seen, lines: [], at })
  }
  const collect = (): void => {
    if (world !== undefined) segments.at(-1)?.lines.push(...world.take())
  }
  const moved = (): Move => {
    const [event] = queue
    assert.ok(event, 'an event is being processed')
    move ??= isInit(event) ? pure.initial(event.input) : pure.next(current!, event)
    return move
  }
  /** Keeps a failed assertion from looking like a failure of the actor that runs this code. */
  const guarded = (work: () => void): void => {
    try {
      work()
    } catch (error) {
      wrong ??= error
    }
  }
  const isOurs = (actor: AnyActorRef) =>
    adapter.actorId === undefined || actor.id === adapter.actorId

  const stopListening = listenToActors(machine, {
    event(of, event) {
      if (!isOurs(of)) return
      actor = of
      // Ignore the init event of an actor that is created from a snapshot.
      if (isInit(event) && current !== undefined && !adapter.isMadeAnew) return
      queue.push(event)
      heard.push(event)
    },
    taken: (actor, transitions) => {
      if (isOurs(actor)) taken.push(...transitions)
    },
    effect(actor, { type, params }) {
      if (!isOurs(actor)) return
      guarded(() => {
        const wanted = moved().effects[effects++]
        assert.is(type, wanted?.type, 'effects come in the order of the chart')
        assert.equal(params, wanted?.params, `params of ${type}`)
        // It ends the actor, so nothing else can settle.
        if (type === 'unexpected')
          coverage.step(stepId(current!, queue[0]!, moved()), moved().taken)
        if (world !== undefined) begin(wanted, adapter.effect(world, wanted!))
      })
    },
    settled(actor, snapshot) {
      if (!isOurs(actor) || queue.length === 0) return
      guarded(() => {
        const chart = moved()
        const wanted = chart.snapshot
        const event = queue.shift()!
        assert.equal(snapshot.value, wanted.value, `the state after ${JSON.stringify(event)}`)
        assert.equal(snapshot.context, wanted.context, `the context after ${JSON.stringify(event)}`)
        assert.equal(taken, chart.taken, `transitions of ${JSON.stringify(event)}`)
        assert.is(effects, chart.effects.length, `effects of ${JSON.stringify(event)}`)
        if (current !== undefined) coverage.step(stepId(current, event, chart), taken)
        else coverage.took(taken)
        coverage.reached(wanted)
        current = pure.resolve(wanted)
        begin(undefined, {})
      })
      move = undefined
      taken = []
      effects = 0
    },
  })
  hearGuards(coverage.answered)

  function compare(): void {
    collect()
    if (wrong !== undefined) throw wrong
    const later = new Map<string, string>()
    let mustHalt = false
    const free: { line: string; at: AnyMachineSnapshot }[] = []
    for (const { effect, seen, lines, at } of segments) {
      const { now = [] } = seen
      assert.equal(lines.splice(0, now.length), now, `the immediate effects of ${effect?.type}`)
      free.push(...lines.map((line) => ({ line, at })))
      mustHalt ||= effect?.type === 'unexpected'
      for (const [purpose, line] of Object.entries(seen.later ?? {})) {
        if (line === null) later.delete(purpose)
        else later.set(purpose, line)
      }
    }
    for (const [purpose, line] of later) {
      const at = free.findIndex((each) => each.line.startsWith(line))
      assert.ok(at >= 0, `${purpose}: '${line}' among ${free.map((each) => each.line)}`)
      free.splice(at, 1)
    }
    const unasked = free.filter(({ line, at }) => !adapter.goesOn?.(line, at, world!))
    assert.equal(
      unasked.map(({ line, at }) => `${line} in ${JSON.stringify(at.value)}`),
      [],
      'nothing else is done',
    )
    if (mustHalt) assert.ok(world!.halted(), 'an unexpected event ends the node')
    segments = []
  }

  return {
    snapshot: () => current!,
    async open(): Promise<W> {
      world = await adapter.open()
      await world.settle()
      if (adapter.isMadeAnew) current ??= pure.initial().snapshot
      assert.ok(current, 'the actor hosts the chart')
      world.take()
      segments = []
      begin(undefined, {})
      if (wrong !== undefined) throw wrong
      return world
    },
    /** @returns whether the actor's chart has received it */
    async step(event: EventObject): Promise<boolean> {
      heard = []
      begin(undefined, {})
      coverage.steps++
      const before = current!
      const isHeard = () =>
        heard.some((each) =>
          adapter.isSame && !isTimer(event)
            ? adapter.isSame(event as never, each, before)
            : isDeepStrictEqual(each, event),
        )
      if (isTimer(event)) {
        for (let ticks = 0; !isHeard() && ticks < ticksMax; ticks++) {
          const isRunning = timersOf(current!).some(({ type }) => type === event.type)
          if (wrong !== undefined || !isRunning || !(await world!.tick())) break
        }
      } else await adapter.cause(world!, event as never, current!)
      await world!.settle()
      compare()
      adapter.holds?.(world!, current!)
      if (!isHeard()) coverage.missed(before, event, heard)
      return isHeard()
    },
    isAwake: () => actor?.getSnapshot().status === 'active',
    /** Sends the event to the actor directly. @returns whether there is an actor */
    async tell(event: EventObject): Promise<boolean> {
      if (actor?.getSnapshot().status !== 'active') return false
      begin(undefined, {})
      actor.send(event)
      await world!.settle()
      compare()
      return true
    },
    async close(): Promise<void> {
      stopListening()
      hearGuards(() => {})
      await world?.close()
    },
  }
}

const isInit = (event: EventObject): event is EventObject & { input: unknown } =>
  event.type === 'xstate.init'
