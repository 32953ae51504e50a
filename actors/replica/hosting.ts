/**
 * Creates, changes and ends the replicas of this broker, as the metadata image says. Many changes
 * are applied in slices, between which the event loop runs.
 */
import type { Config } from '../config/config.ts'
import { LOST_DIRECTORY } from '../metadata/directory-ids.ts'
import type { MetadataDelta, MetadataImage } from '../metadata/image.ts'
import { tracksDirectories } from '../metadata/metadata-version.ts'
import type { Clock } from '../ports/clock.ts'
import type { Logger } from '../ports/logger.ts'
import type { LogStore } from '../ports/partition-log.ts'
import { type Assigned, localChanges, orOffline, type Removed } from './assignments.ts'
import type { ReplicaCharts } from './charts.ts'
import type { DirectoryAssignments } from './directories.ts'
import type { Followers } from './follower.ts'
import type { Leading } from './leader.ts'
import { createLocalLogs } from './local-logs.ts'
import { newPartition, type Partition } from './partition.ts'
import { inSlices } from './slices.ts'
import type { ReplicaTable } from './table.ts'
import { topicSettings } from './topic-settings.ts'
import { wakeAllFetches } from './wake-fetches.ts'

type Ports = {
  nodeId: number
  clock: Clock
  log: Logger
  config: Config
  image(): MetadataImage
  store: LogStore
  table: ReplicaTable
  charts: ReplicaCharts
  leading: Leading
  following: Followers
  directoryAssignments: DirectoryAssignments
  halt(why: unknown): void
}

export function createHosting(ports: Ports) {
  const { nodeId, log, image, store, table, charts, leading, following, directoryAssignments } =
    ports
  const settingsOf = topicSettings(ports.config, image)
  const logs = createLocalLogs({ nodeId, store, log, settingsOf })
  const steps = inSlices(ports.clock, ports.halt)
  let isFirstImage = true
  let stopped = false

  function reportDirectory(row: Partition, directoryId: string) {
    if (tracksDirectories(image(), nodeId)) directoryAssignments.report(row, directoryId)
  }

  function createReplica(assigned: Assigned): Partition {
    const { topic, topicId, partition, directoryId } = assigned
    const of = { topic, partition }
    const opened = orOffline(() => logs.open(assigned))
    const row = newPartition(of, topicId, opened?.log, store.checkpointedHighWatermark(of))
    row.isWithheld = opened?.isWithheld ?? false
    table.add(row)
    if (row.log === undefined) charts.send(row, { type: 'goOffline' })
    if (opened?.isDamaged && directoryId !== LOST_DIRECTORY) reportDirectory(row, LOST_DIRECTORY)
    return row
  }

  function apply(assigned: Assigned) {
    const { state, topicId, partition } = assigned
    // A later image has removed the replica before this step ran.
    if (!image().topicById(topicId)?.partition(partition)?.replicas.includes(nodeId)) return
    // An unclean election has chosen another leader, so this replica may start with an empty log
    // and follow.
    if (table.find(assigned)?.isWithheld && !state.isr.includes(nodeId)) endReplica(assigned)
    const known = table.find(assigned)
    const row = known ?? createReplica(assigned)
    const isSame = known !== undefined && sameReplicas(known.replicas, state.replicas)
    row.replicas = state.replicas
    const { log: own } = row
    if (own !== undefined && own.directoryId !== assigned.directoryId) {
      reportDirectory(row, own.directoryId)
    }
    if (own?.isSuspect() && known !== undefined && state.isr.includes(nodeId)) own.trust()
    leading.setMinIsr(row, settingsOf(row.topic).minIsr)
    if (!isSame && row.role === 'leader') leading.reassigned(row)
    const { leader, leaderEpoch, partitionEpoch, isr } = state
    const type = leader === nodeId ? 'lead' : 'follow'
    const before = row.context.leaderEpoch
    charts.send(row, { type, leader, leaderEpoch, partitionEpoch, isr })
    if (row.context.leaderEpoch !== before && row.role !== 'offline') {
      log.info({ topic: row.topic, partition: row.partition, leader, leaderEpoch, isr }, row.role)
    }
  }

  /** Ends the replica, but keeps its log. */
  function endReplica(of: Removed) {
    const row = table.find(of)
    if (row === undefined) return
    following.stop(row)
    leading.endLeading(row)
    charts.remove(row)
    table.delete(of)
    wakeAllFetches(row)
    directoryAssignments.forget(row)
    row.log = undefined
  }

  function remove(of: Removed) {
    endReplica(of)
    // There can be a log without a replica: if it was withheld, or if the topic was deleted before
    // the replica was created.
    if (store.get(of)?.topicId === of.topicId) orOffline(() => store.remove(of))
  }

  function reconfigure({ fromSnapshot, changedConfigs }: MetadataDelta) {
    const all = fromSnapshot || changedConfigs.some(({ type }) => type === 'broker')
    const ofTopics = changedConfigs.filter(({ type }) => type === 'topic')
    const topics = new Set(ofTopics.map(({ name }) => name))
    if (!all && topics.size === 0) return
    for (const row of table.rows()) {
      if (!all && !topics.has(row.topic)) continue
      const settings = settingsOf(row.topic)
      orOffline(() => row.log?.reconfigure(settings.log))
      leading.setMinIsr(row, settings.minIsr)
    }
  }

  /**
   * A broker that was unfenced or has registered again may join the ISR. One that has gone no
   * longer delays the others.
   */
  function reviewAfterBrokerChanges(delta: MetadataDelta) {
    if (delta.changedBrokers.size === 0) return
    for (const row of table.rows()) {
      if (row.role !== 'leader' || row.context.isr.length > row.followers.length) continue
      leading.reviewJoiners(row)
      leading.advance(row)
      for (const look of row.startWaiters) look()
    }
  }

  return {
    /** Calls `done` when the replicas match the image. */
    onMetadata(now: MetadataImage, delta: MetadataDelta, done: () => void): void {
      if (stopped) return
      const everything = isFirstImage || delta.fromSnapshot
      // Do this in one step, because the image changes. A replica that a later image removes is not
      // a stray.
      if (isFirstImage) steps.add(() => logs.settle(now))
      isFirstImage = false
      const { assigned, removed } = localChanges(nodeId, now, delta, everything, table.rows())
      for (const replica of removed) steps.add(() => remove(replica))
      for (const each of assigned) steps.add(() => apply(each))
      steps.add(() => {
        reconfigure(delta)
        reviewAfterBrokerChanges(delta)
        done()
      })
      steps.run()
    },
    stop(): void {
      stopped = true
      steps.stop()
    },
  }
}

const sameReplicas = (a: readonly number[], b: readonly number[]): boolean =>
  a.length === b.length && a.every((id, i) => id === b[i])
