/** Replays the committed metadata, and compares the copy and the old brokers with ZooKeeper: Z2, Z4, Z5. */
import type { CommittedBatch } from '../../../actors/metadata/committed.ts'
import { createImage } from '../../../actors/metadata/create-image.ts'
import type { MetadataImage } from '../../../actors/metadata/image.ts'
import { createReplay } from '../../../actors/metadata/replay.ts'
import type { Tree, Write } from '../../support/zookeeper/tree.ts'
import { must } from '../checkers/violation.ts'
import type { World } from '../world/world.ts'
import { differences, factsOfImage, factsOfZooKeeper, jsonAt } from './facts.ts'
import type { Moment } from './plan.ts'
import type { ReplicaEvents } from './replicas.ts'
import { checkWrites } from './writes.ts'
import { statePath, topicsOf } from './znodes.ts'
import { nodeOf } from './zookeeper.ts'

export type MigrationChecker = {
  /** The committed metadata. */
  readonly image: MetadataImage
  /** Takes the batches of all nodes. @returns the moment that this one marks */
  committed(batch: CommittedBatch): Moment | undefined
  eventsOf(brokerId: number): ReplicaEvents
  /** The subjects in which ZooKeeper differs from the image. */
  behind(): string[]
}

export function checkMigration({ cluster, fail }: World, tree: Tree): MigrationChecker {
  const image = createImage()
  const replay = createReplay(image)
  /** The ids of all topics that ZooKeeper has had. */
  const topicIds = new Set<string>()
  let next = 0
  let isLeftBehind = false

  /** The product would take a violation that is thrown at it for an error of its own. */
  const guarded =
    <Args extends unknown[]>(check: (...args: Args) => void) =>
    (...args: Args) => {
      try {
        check(...args)
      } catch (why) {
        fail(why)
      }
    }

  function checkWriter({ session, operations }: Write): void {
    for (const name of tree.list('/brokers/topics'))
      topicIds.add(jsonAt(tree, `/brokers/topics/${name}`).topic_id)
    const paths = operations.map(({ path }) => path)
    const node = cluster.node(nodeOf(session))
    if (node.isController) {
      const details = () => ({ node: node.id, paths })
      must(!isLeftBehind, 'Z5', 'a quorum that was left behind writes nothing', details)
    } else if (paths.includes('/controller')) {
      isLeftBehind ||=
        image.zkMigrationState() === 'migration' && paths.includes('/controller_epoch')
    }
  }
  tree.onWrite(guarded(checkWriter))
  const writes = checkWrites(tree, fail)

  /** The copy gives a state to partitions that have none. */
  const checkCopy = guarded((isCopied: boolean) => {
    const known = isCopied ? factsOfZooKeeper(tree) : new Map()
    const subjects = differences(known, [factsOfImage(image)]).filter(
      (subject) => known.has(subject) || !subject.startsWith('state of'),
    )
    const details = () => ({ isCopied, subjects })
    must(subjects.length === 0, 'Z2', 'the image gets all of ZooKeeper or nothing', details)
  })

  /** Old brokers skip a state whose partition epoch is below the one that they know. */
  const lowVersions = (): string[] =>
    topicsOf(tree).flatMap(({ topicName, topicId, partitionStates }) =>
      partitionStates.flatMap(({ partitionIndex: index, partitionEpoch }) => {
        const wanted = image.topicById(topicId)?.partition(index)?.partitionEpoch ?? -1
        return partitionEpoch < wanted ? `version of ${topicName}-${index}` : []
      }),
    )

  return {
    image,
    committed(batch) {
      if (batch.baseOffset !== next) return undefined
      next = batch.lastOffset + 1
      const wasCopied = image.zkMigrationState().match(/^(migration|postMigration)$/) !== null
      replay.apply(batch)
      writes.committed(image)
      if (wasCopied) return undefined
      const isCopied = image.zkMigrationState() === 'migration'
      checkCopy(isCopied)
      if (isCopied) return 'copyCommitted'
      return batch.records.some(({ type }) => type === 'TopicRecord') ? 'copyUnderWay' : undefined
    },
    eventsOf: (broker) => ({
      told: guarded(({ topicName, topicId }, { partitionIndex, leaderEpoch }) => {
        const isThere = jsonAt(tree, `/brokers/topics/${topicName}`).topic_id === topicId
        const stored = jsonAt(tree, statePath(topicName, partitionIndex)).leader_epoch ?? -1
        // A topic that is being deleted loses its states first.
        const isKnown =
          isThere && image.topicById(topicId) ? stored >= leaderEpoch : topicIds.has(topicId)
        const details = () => ({ broker, topicName, partitionIndex, leaderEpoch, stored })
        must(isKnown, 'Z4', 'ZooKeeper has a state before an old broker gets it', details)
      }),
      deleted: guarded(({ topicId, index }) => {
        const state = image.topicById(topicId)?.partition(index)
        const details = () => ({ broker, topicId, state })
        must(!state?.isr.includes(broker), 'Z4', 'no replica in an ISR is deleted', details)
      }),
    }),
    behind: () => [...writes.behind(), ...lowVersions()],
  }
}
