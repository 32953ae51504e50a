/**
 * `.kafka_cleanshutdown`: a clean stop writes this file last. The next run removes it, durably,
 * before it writes anything else (S3). It holds the broker epoch of the run that ended.
 *
 * Samsa adds a digest of the logs and the sum of their high watermarks, which Kafka ignores. A start
 * renames such a marker to `.samsa_unchecked`, and removes that when the logs have proved to be the
 * same, or when the broker has made up for the difference. So no crash in between makes it forget that
 * logs are missing (S21).
 */
import { type Disk, joinPath } from '../../system/disk/disk.ts'
import { replaceFile } from './small-files.ts'

export const CLEAN_MARKER = '.kafka_cleanshutdown'
export const UNCHECKED_MARKER = '.samsa_unchecked'
export const NO_BROKER_EPOCH = -1

export type LastStop = {
  /** The broker epoch that the last run wrote when it stopped cleanly; -1 if it did not. */
  readonly previousBrokerEpoch: number
  /** The digest of the logs at the first clean stop that no start has checked yet. */
  readonly logsDigest: number | undefined
  /** The sum of the high watermarks at the last stop, if that was clean. */
  readonly committed: number | undefined
}

export function takeCleanMarker(disk: Disk, directory: string): LastStop {
  const [path, kept] = [joinPath(directory, CLEAN_MARKER), joinPath(directory, UNCHECKED_MARKER)]
  const marker = readMarker(disk, path)
  const unchecked = readMarker(disk, kept)?.logsDigest
  if (marker !== undefined) {
    if (unchecked === undefined && marker.logsDigest !== undefined) disk.rename(path, kept)
    else disk.unlink(path)
    disk.syncDirectory(directory)
  }
  return {
    previousBrokerEpoch: marker?.brokerEpoch ?? NO_BROKER_EPOCH,
    logsDigest: unchecked ?? marker?.logsDigest,
    committed: marker?.committed,
  }
}

/** Durable when it returns. Otherwise the start after a power cut would compare later logs with it. */
export function removeUncheckedMarker(disk: Disk, directory: string) {
  const path = joinPath(directory, UNCHECKED_MARKER)
  if (disk.stat(path) === undefined) return
  disk.unlink(path)
  disk.syncDirectory(directory)
}

export function writeCleanMarker(
  disk: Disk,
  directory: string,
  brokerEpoch: number,
  samsaLogs?: number,
  samsaCommitted?: number,
) {
  const fields = { version: 0, brokerEpoch, samsaLogs, samsaCommitted }
  replaceFile(disk, directory, CLEAN_MARKER, JSON.stringify(fields))
}

const wholeNumber = (value: unknown) => (Number.isSafeInteger(value) ? Number(value) : undefined)

/** A marker that cannot be read has no values. */
function readMarker(disk: Disk, path: string) {
  const content = disk.readFile(path)
  if (content === undefined) return undefined
  let fields: Record<string, unknown> | null = null
  try {
    fields = JSON.parse(content.toString('utf8'))
  } catch {
    // The start then continues as after a crash.
  }
  return {
    brokerEpoch: wholeNumber(fields?.brokerEpoch),
    logsDigest: wholeNumber(fields?.samsaLogs),
    committed: wholeNumber(fields?.samsaCommitted),
  }
}
