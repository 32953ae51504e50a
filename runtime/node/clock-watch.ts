/**
 * Compares the clock of this node with those of the other nodes, for the expiry clock and for a warning.
 *
 * A node reads its clock after the request is sent and before the response arrives. Only a time outside
 * that span counts, so a slow link or a stalled process does not look like a wrong clock.
 */
import type { NodePorts } from '../../actors/node-ports.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'
import { rethrowIfBroken } from '../../util/invariant.ts'
import type { Timer } from '../../util/timers.ts'
import { type ClockOffset, DIFFERENCE_MS_MAX, type ExpiryClock } from './expiry-clock.ts'

export type OtherClocks = {
  /** The other nodes that should be running. Undefined while this node knows no active controller. */
  ids(): number[] | undefined
  /** @returns -1 if the node does not tell its time. @throws LinkError, KafkaError */
  timeOf(id: number): Promise<number>
}

type Ports = NodePorts<'clock' | 'log' | 'halt'> &
  Pick<ExpiryClock, 'compared'> & { others: OtherClocks }

/** The pause doubles, because most nodes join soon after a start. */
const PAUSE_MS = { first: 1_000, most: 30_000 }
/** A warning follows if this many attempts fail after a start. */
const SILENCES_MAX = 60

type Measured = ClockOffset | 'untold' | 'silent'

const isOffset = (measured: Measured): measured is ClockOffset => typeof measured === 'object'

/** @returns a function that stops it */
export function watchClock({ clock, log, halt, others, compared }: Ports): () => void {
  const different = new Set<number>()
  /** Each further request would only add a denial to the logs of these nodes. */
  const denying = new Set<number>()
  let pauseMs = PAUSE_MS.first
  let silences = 0
  let isStopped = false
  let timer: Timer | undefined

  function warnIfDifferent(peerId: number, { leastMs, mostMs }: ClockOffset): void {
    const ownMs = clock.now() - clock.monotonic()
    const [least, most] = [ownMs - mostMs, ownMs - leastMs]
    const aheadMs = Math.round(least > 0 ? least : Math.min(most, 0))
    if (!different.has(peerId) && Math.abs(aheadMs) > DIFFERENCE_MS_MAX) {
      different.add(peerId)
      log.warn(
        { peerId, aheadMs },
        'the clocks of this node and of another node differ, so records and offsets may expire late; synchronize the clocks of both machines, for example with NTP',
      )
    } else if (Math.max(-least, most) < DIFFERENCE_MS_MAX / 2 && different.delete(peerId)) {
      log.info({ peerId }, 'the clocks of this node and of another node agree again')
    }
  }

  async function measure(peerId: number): Promise<Measured> {
    if (denying.has(peerId)) return 'untold'
    const sentAt = clock.monotonic()
    try {
      const timeMs = await others.timeOf(peerId)
      if (isStopped || timeMs < 0) return 'untold'
      const offset = { leastMs: timeMs - clock.monotonic(), mostMs: timeMs - sentAt }
      // After a stall, the span is too wide to show that the clocks agree.
      if (offset.mostMs - offset.leastMs > DIFFERENCE_MS_MAX) return 'silent'
      warnIfDifferent(peerId, offset)
      return offset
    } catch (why) {
      rethrowIfBroken(why)
      // Other warnings cover a node that does not respond.
      if (!(why instanceof KafkaError && why.code === 'CLUSTER_AUTHORIZATION_FAILED'))
        return 'silent'
      denying.add(peerId)
      log.info(
        { peerId },
        'a node does not tell its time, so this node does not compare the clocks',
      )
      return 'untold'
    }
  }

  async function check(): Promise<void> {
    const all: Measured[] = await Promise.all(others.ids()?.map(measure) ?? ['silent' as const])
    if (isStopped) return
    if (all.length === 0 || all.some((each) => each !== 'silent')) {
      compared(all.filter(isOffset))
      pauseMs = Math.min(2 * pauseMs, PAUSE_MS.most)
    } else if (pauseMs === PAUSE_MS.first && ++silences === SILENCES_MAX) {
      log.warn(
        {},
        'nothing expires by time until this node has compared its clock with that of another node; check that it reaches the controllers and the brokers',
      )
    }
    checkLater()
  }

  function checkLater(): void {
    timer = clock.setTimeout(() => void check().catch(halt), pauseMs)
  }

  checkLater()
  return () => {
    isStopped = true
    if (timer !== undefined) clock.clearTimeout(timer)
  }
}
