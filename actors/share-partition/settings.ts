/** The configuration of a share group as partition leaders need it, and where a new group starts. */
import { reject } from '../../transport/protocol/errors.ts'
import { groupConfig, warnOfCapped } from '../config/group-config.ts'
import { resetDurationMs } from '../config/validation.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { shareVersionOf } from '../metadata/share-version.ts'
import type { NodePorts } from '../node-ports.ts'
import type { Log } from '../ports/partition-log.ts'
import type { ReadonlyReplica } from '../replica/state/replica.ts'

export type ShareSettings = {
  lockDurationMs: number
  recordLocksMax: number
  deliveryCountLimit: number
  mayRenew: boolean
  isolationLevel: 'read_uncommitted' | 'read_committed'
  autoOffsetReset: string
  deadLetterTopic: string | undefined
  copiesDeadLetters: boolean
}

type Sources = NodePorts<'config' | 'image' | 'log' | 'clock'>

/** The share.version that enables dead letters. */
const DEAD_LETTERS_SINCE = 2

/** @returns the current settings, which are read again only after the metadata has changed */
export function settingsReader(ports: Sources, groupId: string): () => ShareSettings {
  const { image } = ports
  let known: { offset: number; settings: ShareSettings } | undefined
  return () => {
    const { offset } = image()
    if (known?.offset !== offset) known = { offset, settings: settingsOf(ports, image(), groupId) }
    return known.settings
  }
}

function settingsOf(ports: Sources, image: MetadataImage, name: string): ShareSettings {
  const { int, bool, text } = groupConfig(
    ports.config,
    image.configs({ type: 'group', name }),
    warnOfCapped(ports, name),
  )
  const hasDeadLetters = shareVersionOf(image) >= DEAD_LETTERS_SINCE
  return {
    lockDurationMs: int('share.record.lock.duration.ms'),
    recordLocksMax: int('share.partition.max.record.locks'),
    deliveryCountLimit: int('share.delivery.count.limit'),
    mayRenew: bool('share.renew.acknowledge.enable'),
    isolationLevel:
      text('share.isolation.level') === 'read_committed' ? 'read_committed' : 'read_uncommitted',
    autoOffsetReset: text('share.auto.offset.reset') ?? 'latest',
    deadLetterTopic: (hasDeadLetters && text('errors.deadletterqueue.topic.name')) || undefined,
    copiesDeadLetters: bool('errors.deadletterqueue.copy.record.enable'),
  }
}

/**
 * With `by_duration` and only older records, the group starts at the end. Kafka reports an error.
 *
 * @throws KafkaError while a new leader's high watermark may be behind (KIP-207)
 */
export function firstStartOffset(
  { autoOffsetReset }: ShareSettings,
  { log, replica, nowMs }: { log: Log; replica: ReadonlyReplica; nowMs: number },
): number {
  if (autoOffsetReset === 'earliest') return log.startOffset()
  const durationMs = resetDurationMs(autoOffsetReset)
  if (durationMs === undefined) return committedEnd(replica)
  const since = Math.max(0, Math.floor(nowMs - durationMs))
  return log.offsetForTimestamp(since, replica.highWatermark)?.offset ?? committedEnd(replica)
}

const committedEnd = ({ highWatermark, epochStart }: ReadonlyReplica): number =>
  highWatermark >= epochStart
    ? highWatermark
    : reject('OFFSET_NOT_AVAILABLE', 'the high watermark has not reached this leader epoch')
