/**
 * The load of `samsa raft-perf`: appends records of one size at one rate at the leader, and
 * measures how long each takes to commit.
 *
 * A latency starts when its record was due, so that a slow leader cannot hide its delay. Records
 * linger as in Kafka's accumulator: a batch is appended when it is full or its linger time is over.
 * The number of uncommitted bytes is bounded; beyond it the load waits.
 */

import { configResourceCodes } from '../../actors/config/types.ts'
import type { CommittedBatch, QuorumListener } from '../../actors/metadata/committed.ts'
import type { Clock } from '../../actors/ports/clock.ts'
import type { Quorum } from '../../actors/quorum/types.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { createLatencies } from './latencies.ts'

export type LoadPlan = {
  /** In bytes. */
  recordSize: number
  /** Records per second; 0: as many as possible. */
  throughput: number
  lingerMs: number
}

export type Figures = {
  epoch: number
  records: number
  seconds: number
  batches: number
  /** In milliseconds. */
  p50: number
  p75: number
  p99: number
  p999: number
}

type Load = QuorumListener & {
  begin(): void
  /** Undefined while another voter leads. */
  figures(): Figures | undefined
  stop(): void
}

/** `first` is the index of the batch's first record within the epoch. */
type Batch = { first: number; count: number; madeMs: number }

const TICK_MS = 1
const BATCH_BYTES_MAX = 1024 * 1024
/** Kafka's largest batch. */
const IN_FLIGHT_BYTES_MAX = 8 * 1024 * 1024

/** A configuration record that takes `size` bytes in the log. */
function recordOf(size: number): MetadataRecord {
  const framing = 14
  const value = 'x'.repeat(Math.max(0, size - framing))
  return {
    type: 'ConfigRecord',
    resourceType: configResourceCodes.topic,
    resourceName: 'perf',
    name: 'v',
    value,
  }
}

/** Appends the records that are due within one epoch of the leader. */
function createAccumulator(plan: LoadPlan, startedMs: number, append: (count: number) => number) {
  const { recordSize, throughput, lingerMs } = plan
  const batchRecordsMax = Math.max(1, Math.floor(BATCH_BYTES_MAX / recordSize))
  const inFlightMax = Math.max(batchRecordsMax, Math.floor(IN_FLIGHT_BYTES_MAX / recordSize))
  const pending: (Batch & { lastOffset: number })[] = []
  let open: Batch | undefined
  let made = 0
  let inFlight = 0

  function appendOpen(batch: Batch): void {
    pending.push({ ...batch, lastOffset: append(batch.count) })
    open = undefined
  }

  return {
    appendDue(nowMs: number): void {
      const elapsedMs = nowMs - startedMs
      const due =
        throughput === 0 ? inFlightMax : Math.floor((elapsedMs * throughput) / 1_000) - made
      for (let left = Math.min(due, inFlightMax - inFlight); left > 0;) {
        open ??= { first: made, count: 0, madeMs: nowMs }
        const count = Math.min(left, batchRecordsMax - open.count)
        open.count += count
        made += count
        inFlight += count
        left -= count
        if (open.count === batchRecordsMax) appendOpen(open)
      }
      if (open !== undefined && nowMs - open.madeMs >= lingerMs) appendOpen(open)
    },
    /** @returns undefined if the committed batch is not one of the load */
    takeCommitted(lastOffset: number): Batch | undefined {
      const batch = pending[0]?.lastOffset === lastOffset ? pending.shift() : undefined
      inFlight -= batch?.count ?? 0
      return batch
    },
    /** When a record was due at the given rate; without a rate, when it was made. */
    dueMs: (index: number, { madeMs }: Batch): number =>
      throughput === 0 ? madeMs : startedMs + (index / throughput) * 1_000,
  }
}

type Leadership = ReturnType<typeof createAccumulator> & { epoch: number }

export function createLoad(quorum: Quorum, clock: Clock, plan: LoadPlan): Load {
  const record = recordOf(plan.recordSize)
  const latencies = createLatencies()
  let leadership: Leadership | undefined
  let measured = { sinceMs: 0, records: 0, batches: 0 }
  let stopped = false

  function tick(of: Leadership): void {
    if (stopped || leadership !== of) return
    of.appendDue(clock.monotonic())
    clock.setTimeout(() => tick(of), TICK_MS)
  }

  function begin(): void {
    latencies.clear()
    measured = { sinceMs: clock.monotonic(), records: 0, batches: 0 }
  }

  return {
    handleCommit({ lastOffset }: CommittedBatch) {
      const batch = leadership?.takeCommitted(lastOffset)
      if (leadership === undefined || batch === undefined) return
      measured.records += batch.count
      measured.batches++
      const nowMs = clock.monotonic()
      for (let index = batch.first; index < batch.first + batch.count; index++) {
        latencies.add(nowMs - leadership.dueMs(index, batch))
      }
    },
    handleLoadSnapshot: () => undefined,
    handleLeaderChange({ leaderId, epoch }) {
      leadership = undefined
      if (leaderId !== quorum.self.id) return
      const append = (count: number) =>
        quorum.append(epoch, new Array<MetadataRecord>(count).fill(record))
      const begun = { epoch, ...createAccumulator(plan, clock.monotonic(), append) }
      leadership = begun
      begin()
      clock.setTimeout(() => tick(begun), TICK_MS)
    },
    begin,
    figures() {
      if (leadership === undefined) return undefined
      const { records, batches, sinceMs } = measured
      return {
        epoch: leadership.epoch,
        records,
        batches,
        seconds: (clock.monotonic() - sinceMs) / 1_000,
        p50: latencies.at(0.5),
        p75: latencies.at(0.75),
        p99: latencies.at(0.99),
        p999: latencies.at(0.999),
      }
    },
    stop() {
      stopped = true
    },
  }
}
