/**
 * Reads `__consumer_offsets` from the disks, and compares it with what clients sent and got as
 * answers: G3, G5. It also knows the stored members of consumer groups, for G9 and G10,
 * and the tombstones of classic groups, for G1.
 */

import { prefixOf, readKey, readValue } from '../../../actors/coordinators/base/records.ts'
import { readOffsetRecord } from '../../../actors/coordinators/group/offset-records.ts'
import { GroupMetadataKey } from '../../../transport/messages/records/classic-group.ts'
import {
  ConsumerGroupCurrentMemberAssignmentKey as CurrentKey,
  ConsumerGroupCurrentMemberAssignmentValue as CurrentValue,
} from '../../../transport/messages/records/consumer-group.ts'
import { batchRecords } from '../../../transport/records/records.ts'
import { pushTo } from '../../../util/lists.ts'
import type { Identity } from '../clients/group-requests.ts'
import type { SimCluster } from '../world/cluster.ts'
import { bytesOf, type Entry } from './log-entries.ts'
import type { Logs, LogView } from './logs.ts'
import type { MetadataChecker } from './metadata.ts'
import { must } from './violation.ts'

export type Commit = { group: string; topic: string; partition: number; offset: number }

export type OffsetsChecker = {
  /** An offset that no valid commit ever uses, for a commit that must be rejected. */
  wrongOffset(): number
  appended(view: LogView, entry: Entry): void
  /** A client got the response that this node accepted its commit. */
  accepted(nodeId: number, commit: Commit): void
  /** Whether the log of the current leader is known to have this member of a consumer group. */
  isMember(groupId: string, memberId: string): boolean
  /** How many tombstones were written for this classic group. */
  deletions(groupId: string): number
  /** Whether all replicas in the ISR have this member epoch, unless they may have lost data. */
  isEpochReplicated(member: Identity): boolean
}

type Stored = { log: string; partition: number; base: number; epoch: number }

const OFFSETS_TOPIC = '__consumer_offsets'
/** Higher than every valid offset. */
const wrongFrom = 1e12

export function checkOffsets(
  cluster: SimCluster,
  logs: Logs,
  metadata: () => MetadataChecker,
): OffsetsChecker {
  const seen = new Set<string>()
  const stored = new Map<string, Stored[]>()
  const wrong: { commit: Commit; where: Stored }[] = []
  /** The stored epochs by `group member`. Undefined stands for a tombstone. */
  const epochs = new Map<string, { epoch: number | undefined; where: Stored }[]>()
  const deletions = new Map<string, number>()
  let wrongOffsets = 0

  const keyOf = ({ group, topic, partition, offset }: Commit) =>
    JSON.stringify([group, topic, partition, offset])

  const partitionAt = (index: number) =>
    [...metadata().partitions()].find(
      ({ topic, partition }) => topic === OFFSETS_TOPIC && partition === index,
    )

  /** -1 if there is no leader. */
  const leaderNow = ({ partition }: Stored) => partitionAt(partition)?.leader ?? -1

  const has = (nodeId: number, { log, base, epoch }: Stored) =>
    logs.entryAt(nodeId, log, base)?.epoch === epoch

  /** Whether the current leader has the commit. A leader whose disk lost data may lack it. */
  function isKept(where: Stored): boolean {
    const leader = leaderNow(where)
    return leader < 0 || cluster.node(leader).isSuspect || has(leader, where)
  }

  /**
   * A former coordinator may not know yet that another one took over, nor which members left there.
   * So it may append such a commit, but the record is never committed and is truncated later. It is
   * wrong only if a current leader has it.
   */
  function checkWrong(): void {
    for (const each of wrong) {
      must(
        !has(leaderNow(each.where), each.where),
        'G3',
        'a commit with a wrong member, generation or instance id stores nothing',
        () => each,
      )
    }
  }

  /** The leader of this epoch according to the controller. Undefined if there was none. */
  function leaderOf({ partition, epoch }: Stored): number | undefined {
    const found = partitionAt(partition)
    return found && metadata().leaderOf(found.topicId, partition, epoch)
  }

  function note(group: string, topic: string, partition: number, offset: number, where: Stored) {
    const commit = { group, topic, partition, offset }
    if (offset >= wrongFrom) {
      wrong.push({ commit, where })
      checkWrong()
    }
    const key = keyOf(commit)
    const found = stored.get(key) ?? []
    found.push(where)
    stored.set(key, found)
  }

  function noteEpoch(key: Buffer, value: Buffer | null, where: Stored) {
    if (prefixOf(key) !== CurrentKey.key) return
    const { groupId, memberId } = readKey(CurrentKey, key)
    const epoch = value === null ? undefined : readValue(CurrentValue, value).memberEpoch
    pushTo(epochs, `${groupId} ${memberId}`, { epoch, where })
  }

  function noteDeletion(key: Buffer) {
    if (prefixOf(key) !== GroupMetadataKey.key) return
    const { group } = readKey(GroupMetadataKey, key)
    deletions.set(group, (deletions.get(group) ?? 0) + 1)
  }

  return {
    deletions: (groupId) => deletions.get(groupId) ?? 0,
    isMember(groupId, memberId) {
      const last = epochs.get(`${groupId} ${memberId}`)?.findLast(({ where }) => {
        const leader = leaderNow(where)
        return leader >= 0 && !cluster.node(leader).isSuspect && has(leader, where)
      })
      return last?.epoch !== undefined
    },
    isEpochReplicated: ({ groupId, memberId, generationId }) =>
      (epochs.get(`${groupId} ${memberId}`) ?? []).some(
        ({ epoch, where }) =>
          epoch === generationId &&
          partitionAt(where.partition)?.isr.every(
            (id) => cluster.node(id).isSuspect || has(id, where),
          ),
      ),
    wrongOffset: () => wrongFrom + wrongOffsets++,
    appended({ nodeId, name }, entry) {
      const { base, epoch, marker } = entry
      if (!name.startsWith(`${OFFSETS_TOPIC}-`)) return
      checkWrong()
      const key = `${name}|${base}@${epoch}`
      if (seen.has(key)) return
      seen.add(key)
      const where = {
        log: name,
        partition: Number(name.slice(OFFSETS_TOPIC.length + 1)),
        base,
        epoch,
      }
      const leader = leaderOf(where)
      must(
        leader === nodeId,
        'G5',
        'only the leader of an offsets partition writes in its epoch',
        () => ({
          ...where,
          writer: nodeId,
          leader,
        }),
      )
      if (marker !== undefined) return
      const bytes = bytesOf(cluster.node(nodeId).disk, entry)
      for (const { key: recordKey, value } of batchRecords(bytes, 0)) {
        if (recordKey === null) continue
        noteEpoch(recordKey, value, where)
        if (value === null) noteDeletion(recordKey)
        const read = readOffsetRecord(recordKey, value)
        if (read === undefined || read.value === null) continue
        note(read.groupId, read.key.topic, read.key.partition, read.value.offset, where)
      }
    },
    accepted(nodeId, commit) {
      const found = stored.get(keyOf(commit)) ?? []
      must(
        found.some((where) => leaderOf(where) === nodeId && isKept(where)),
        'G5',
        'an accepted commit was stored by the leader of its offsets partition, and the next leader has it',
        () => ({ nodeId, commit, found }),
      )
    },
  }
}
