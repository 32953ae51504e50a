/**
 * Finds logs whose oldest segments somebody deleted after a clean shutdown (S22). The summaries prove
 * that only at the first startup, so the former log start offsets go into a separate file. It stays
 * until the broker or its operator accepts the loss.
 */

import type { LostStart } from '../../../actors/ports/log-store.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import { formatLines, readTexts } from '../files/checkpoints.ts'
import { addOffset, NO_BROKER_EPOCH } from '../files/clean-shutdown-file.ts'
import { MalformedFileError, removeFile, replaceFile } from '../files/small-files.ts'
import { firstSegment } from '../log/local-log.ts'
import { logSize } from '../log/retention.ts'
import type { LogState } from '../log/state.ts'
import { hasHoleFlag, parseListed } from '../log/summary.ts'
import { parseDirName } from './partition-dirs.ts'
import { type DirectoryLogs, isLogDirOnline, type StoredLogs } from './stored-logs.ts'

/** In the format of a checkpoint, with the topic id and the former start of each log. */
const MISSING_SEGMENTS = '.samsa_missing_segments'

const hasSummary = (text: string | undefined) => text?.includes(',') && !hasHoleFlag(text)

/** The sum for the clean shutdown marker. It shows whether a log list belongs to that shutdown. */
export function listedStartsIn({ logs }: DirectoryLogs): number {
  let sum = 0
  for (const { listed, state } of logs) {
    if (state.startOffset > 0 && hasSummary(listed)) sum = addOffset(sum, state.startOffset)
  }
  return sum
}

/** With an older log list, segments that retention has deleted would look lost. */
function isListOfLastStop({ atStart: left, directory }: DirectoryLogs): boolean {
  let sum = 0
  for (const text of left.list.values()) {
    if (hasSummary(text)) sum = addOffset(sum, parseListed(text).summary?.startOffset ?? 0)
  }
  return sum === directory.listedStarts
}

/**
 * @param former - the log directory that has listed the log
 * @returns the former log start offset; undefined unless records above it are certainly gone
 */
export function formerStartOf(log: LogState, name: string, former: DirectoryLogs) {
  const text = former.atStart.list.get(name)
  if (text === undefined || !hasSummary(text)) return undefined
  const { topicId, summary } = parseListed(text)
  if (topicId !== log.topicId || summary === undefined) return undefined
  const from = Math.max(summary.startOffset, former.atStart.logStarts.get(name) ?? 0)
  // Compaction may have left the first segment empty.
  const isShorter = firstSegment(log).baseOffset > from && logSize(log) < summary.sizeBytes
  if (!isShorter || from >= summary.endOffset) return undefined
  former.hasListOfLastStop ??= isListOfLastStop(former)
  return former.hasListOfLastStop ? from : undefined
}

/** Adds the losses that earlier starts have found, and stores the new ones. Call it when all logs are loaded. */
export function storeFormerStarts(logs: StoredLogs, logDir: DirectoryLogs) {
  const found = logs.formerStarts.filter(({ provedIn }) => provedIn === logDir)
  const all = new Map(found.map((each) => [each.log, each]))
  for (const [name, text] of readEarlier(logDir)) {
    const [topicId, start] = text.split(',')
    const [log, from] = [logNamed(logs, logDir, name), Number(start)]
    if (log === undefined || log.topicId !== topicId || !(log.startOffset() > from)) continue
    all.set(log, { log, from, provedIn: logDir })
  }
  const others = logs.formerStarts.filter(({ provedIn }) => provedIn !== logDir)
  logs.formerStarts = [...others, ...all.values()]
  if (found.length === 0) return
  const lines = Array.from(
    all.values(),
    ({ log, from }) => `${log.topic} ${log.partition} ${log.topicId},${from}`,
  )
  replaceFile(logDir.directory.disk, logDir.directory.path, MISSING_SEGMENTS, formatLines(lines))
}

function readEarlier({ directory }: DirectoryLogs): Iterable<[string, string]> {
  const { disk, path, previousBrokerEpoch, listedStarts } = directory
  // Kafka or an older Samsa has run since, and may have deleted more.
  if (previousBrokerEpoch !== NO_BROKER_EPOCH && listedStarts === undefined) return []
  try {
    return readTexts(disk, path, MISSING_SEGMENTS) ?? []
  } catch (error) {
    if (error instanceof MalformedFileError) return []
    throw error
  }
}

/** The partition directory may have moved to another log directory since. */
function logNamed({ byName, copies }: StoredLogs, logDir: DirectoryLogs, name: string) {
  const dir = parseDirName(name)
  const first = dir.kind === 'log' ? byName.get(dir.of) : undefined
  return copies.get(name)?.find((copy) => copy.logDir === logDir) ?? first
}

export function lostStartsIn(logs: StoredLogs) {
  return {
    lostStarts: (): LostStart[] =>
      logs.formerStarts
        .filter(({ log }) => !log.state.isGone && isLogDirOnline(log.logDir))
        .map(({ log, from, provedIn }) => ({
          log,
          dir: joinPath(log.logDir.directory.path, log.name),
          from,
          to: log.startOffset(),
          proof: joinPath(provedIn.directory.path, MISSING_SEGMENTS),
        })),
    acceptLostStarts() {
      logs.formerStarts = []
      for (const { directory } of logs.logDirs.filter(isLogDirOnline)) {
        try {
          // Remove it durably. Otherwise later retention would look like a loss after a power cut.
          removeFile(directory.disk, directory.path, MISSING_SEGMENTS)
        } catch (error) {
          ignoreOffline(error)
        }
      }
    },
  }
}
