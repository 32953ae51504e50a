/**
 * The partition directories in a log directory. A name may end in `-delete` (will be unlinked),
 * `-stray` (kept for the operator) or `-future` (the copy of a log that moves here).
 */

import { METADATA_TOPIC } from '../../../actors/metadata/topic-names.ts'
import type { TopicPartition } from '../../../actors/ports/partition-log.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { partitionDirName } from '../files/checkpoints.ts'
import { PARTITION_METADATA } from '../files/partition-metadata.ts'
import type { StorageDirectory } from '../log/origin.ts'
import { kafkaNameOf } from './partition-dir-names.ts'

export const METADATA_PARTITION = { topic: METADATA_TOPIC, partition: 0 }

const NAME_CHARACTERS_MAX = 255

type PartitionDir =
  | { kind: 'log' | 'future'; name: string; of: TopicPartition }
  | { kind: 'deleted'; name: string }
  | { kind: 'other'; name: string }

export function* listPartitionDirs(directory: StorageDirectory): Iterable<PartitionDir> {
  const { disk, path } = directory
  for (const name of disk.readdir(path)) {
    // Windows rejects even `stat` for some of its own entries, such as `System Volume Information`.
    if (parseDirName(kafkaNameOf(name)).kind === 'other') continue
    if (disk.stat(joinPath(path, name))?.isDirectory)
      yield parseDirName(restoreName(directory, name))
  }
}

/** A partition directory copied from macOS or Windows to Linux gets Kafka's name again (S23). */
function restoreName({ disk, path }: StorageDirectory, name: string): string {
  const restored = kafkaNameOf(name)
  if (restored === name || disk.stat(joinPath(path, restored)) !== undefined) return name
  if (disk.stat(joinPath(joinPath(path, name), PARTITION_METADATA)) === undefined) return name
  disk.rename(joinPath(path, name), joinPath(path, restored))
  disk.syncDirectory(path)
  return restored
}

export function parseDirName(name: string): PartitionDir {
  // Require the unique id: an operator's `do-not-delete` is not a deleted partition (S16).
  if (/\.[0-9a-f]{32}-delete$/.test(name)) return { kind: 'deleted', name }
  const [, topic, partition, future] =
    /^(.+)-(0|[1-9]\d{0,9})(\.[0-9a-f]{32}-future)?$/.exec(name) ?? []
  if (topic === undefined) return { kind: 'other', name }
  return {
    kind: future === undefined ? 'log' : 'future',
    name,
    of: { topic, partition: Number(partition) },
  }
}

/** `topic-partition.<32 hex digits>-delete`. A long topic name is shortened to fit. */
export function uniqueName(
  of: TopicPartition,
  uuid: string,
  suffix: 'delete' | 'stray' | 'future',
): string {
  const unique = Buffer.from(uuid, 'base64url').toString('hex')
  const tail = `.${unique}-${suffix}`
  return partitionDirName(of).slice(0, NAME_CHARACTERS_MAX - tail.length) + tail
}
