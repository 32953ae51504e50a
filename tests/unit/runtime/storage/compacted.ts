/** Functions that fill, clean and show the log of a compacted topic. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { CleanerLimits, Log, LogConfig } from '../../../../actors/ports/partition-log.ts'
import { batches, isControl } from '../../../../transport/records/batch.ts'
import { encodeControlRecord } from '../../../../transport/records/control.ts'
import { batchRecords, type NewBatch } from '../../../../transport/records/records.ts'
import { producedBatch } from '../../../support/bytes.ts'
import { type Bench, logConfig, of, readAll, topicId } from '../../../support/storage.ts'

export const HOUR = 3_600_000
export const compacted: LogConfig = {
  ...logConfig,
  cleanupPolicy: ['compact'],
  deleteRetentionMs: HOUR,
  indexIntervalBytes: 100,
}
export const limits: CleanerLimits = {
  mapBytesMax: 1e6,
  mapLoadFactor: 0.9,
  mapSecret: Buffer.alloc(16),
  bytesPerSecondMax: Number.MAX_VALUE,
}

export type Pairs = Record<string, string | null>

export function put(log: Log, pairs: Pairs, more: Partial<NewBatch> & { time?: number } = {}) {
  const { time = 1_700_000_000_000, ...rest } = more
  const bytes = producedBatch({
    records: Object.entries(pairs).map(([key, value]) => ({
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
      headers: [{ key: 'for', value: Buffer.from(key) }],
      timestamp: time,
    })),
    ...rest,
  })
  const leaderEpoch = Math.max(0, rest.leaderEpoch ?? 0)
  return log.appendAsLeader(bytes, { leaderEpoch, nowMs: time, origin: 'coordinator' })
}

export function mark(log: Log, producerId: number, type: 'commit' | 'abort') {
  const { key, value } = encodeControlRecord({ type, coordinatorEpoch: 0 })
  const bytes = producedBatch({
    records: [{ key, value, timestamp: 1_700_000_000_000 }],
    producerId,
    producerEpoch: 0,
    isTransactional: true,
    isControl: true,
  })
  log.appendAsLeader(bytes, { leaderEpoch: 0, nowMs: 0, origin: 'coordinator' })
}

/**
 * Shows records as `offset key=value`, markers as `offset !`, and batches without records as
 * `first-last`.
 */
export function show(log: Log): string[] {
  const bytes = readAll(log)
  return [...batches(bytes)].flatMap((at) => {
    const inside = [...batchRecords(bytes, at)].map(({ offset, key, value }) =>
      isControl(bytes, at) ? `${offset} !` : `${offset} ${key}=${value ?? ''}`,
    )
    if (inside.length > 0) return inside
    const base = Number(bytes.readBigInt64BE(at))
    return [`${base}-${base + bytes.readInt32BE(at + 23)}`]
  })
}

export type Row = { offset: number; key: string; value: string | null }

export function rowsOf(log: Log): Row[] {
  const bytes = readAll(log)
  return [...batches(bytes)].flatMap((at) =>
    [...batchRecords(bytes, at)].map(({ offset, key, value }) => ({
      offset,
      key: key!.toString(),
      value: value?.toString() ?? null,
    })),
  )
}

export const lastByKey = <T extends { key: string }>(rows: T[]) =>
  new Map(rows.map((row) => [row.key, row]))

/** Rolls a segment, so that all records so far can be cleaned, and cleans up to the log end. */
export async function compact(log: Log, { clock }: Bench, more: Partial<CleanerLimits> = {}) {
  log.roll()
  await log.flush()
  return log.clean(log.endOffset(), clock.now(), { ...limits, ...more })
}

export const compactedLog = async (bench: Bench, config: Partial<LogConfig> = {}): Promise<Log> =>
  (await bench.start()).create(of, topicId, { ...compacted, ...config })

export const named = (bench: Bench, suffix: string) =>
  readdirSync(join(bench.folder, 'orders-0')).filter((name) => name.endsWith(suffix))
