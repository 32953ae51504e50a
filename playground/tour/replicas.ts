/** The lessons on the replicas of a partition, and on what producers can rely on. */
import { listed } from '../../console/model/words.ts'
import { keyOf } from '../../runtime/observe/model/states.ts'
import type { Run } from '../run/run.ts'
import {
  act,
  cast,
  createTopic,
  type Lesson,
  pass,
  producer,
  SLOWLY,
  say,
  show,
  skipTo,
  TOPIC,
  watch,
} from './cues.ts'

/** The lesson's only partition. */
function partitionIn({ nodes }: Run) {
  const at = (id: number) => nodes.replica(id, TOPIC, 0)
  return {
    at,
    end: (id: number) => at(id)?.log?.endOffset() ?? 0,
    isr: () => (nodes.partitionState(TOPIC, 0)?.isr ?? []).toSorted(),
    /** The leader, once it is another one than this and knows it. */
    successorOf(former: number): number | undefined {
      const leader = nodes.leader(TOPIC, 0)?.context.leader
      return leader === former ? undefined : leader
    },
  }
}

export const shrinkingIsr: Lesson = function* (run) {
  const { second: leader, third: follower } = cast(run)
  const { at, end, isr } = partitionIn(run)
  yield show('replica', 'topics')
  yield* createTopic(run, leader)
  yield act({ do: 'producer', client: 1, topic: TOPIC, rate: 1, mode: 'all' })
  yield skipTo(() => producer(run, 1).acknowledged >= 3)
  yield say(
    `Node ${leader} leads ${TOPIC}-0, and it commits a record when all in-sync replicas (ISR) have it.`,
    `Cut the link between nodes ${leader} and ${follower}`,
  )
  yield act({ do: 'cut', node: leader, other: follower })
  yield watch(
    'The producer sends its next record with acks=all.',
    1,
    () => producer(run, 1).trouble,
  )
  yield say(
    `Node ${follower} is in the ISR but cannot fetch, so the high watermark stands still and the producer gets no acknowledgement.`,
  )
  yield watch(
    `The leader gives node ${follower} 30 s to catch up (replica.lag.time.max.ms), and looks every 15 s.`,
    5,
    () => keyOf(at(leader)?.value).includes('pendingShrinkIsr'),
  )
  yield say(
    `Only the controller may change the ISR, so node ${leader} asks it with AlterPartition.`,
  )
  yield watch('The controller commits the smaller ISR to the metadata log.', SLOWLY, () => {
    return isr().length === 2 && at(leader)?.highWatermark === end(leader)
  })
  yield say(
    `The ISR is now ${listed(isr())}, which is enough for this cluster’s min.insync.replicas=2, so the high watermark moves on.`,
    'Mend the link',
  )
  yield act({ do: 'mend', node: leader, other: follower })
  yield watch(
    `Node ${follower} fetches again, and the leader proposes it for the ISR.`,
    0.5,
    () => {
      return isr().length === 3 && end(follower) === end(leader)
    },
  )
  return `Node ${follower} has caught up and is back in the ISR, and the producer has lost ${producer(run, 1).lost} of ${producer(run, 1).acknowledged} acknowledged records.`
}

export const zombie: Lesson = function* (run) {
  const { third: old } = cast(run)
  const { at, end, isr, successorOf } = partitionIn(run)
  yield show('replica', 'topics')
  yield* createTopic(run, old)
  yield act({ do: 'producer', client: 1, topic: TOPIC, rate: 0, mode: '1' })
  yield act({ do: 'send', client: 1 })
  yield skipTo(() => at(old)?.highWatermark === 1)
  yield* pass(run, 1_000)
  yield say(
    `Node ${old} leads ${TOPIC}-0 in leader epoch 0, and all three replicas have the first record.`,
    `Cut node ${old} off`,
  )
  yield act({ do: 'isolate', node: old })
  yield watch(`Clients still reach node ${old}, but the controller misses its heartbeats.`, 2, () =>
    successorOf(old),
  )
  const leader = successorOf(old) ?? 0
  const epoch = at(leader)?.context.leaderEpoch
  yield say(
    `Node ${leader} leads in epoch ${epoch}, but node ${old} cannot hear that and still believes that it leads: it is a zombie.`,
    'Write to both leaders',
  )
  yield act({ do: 'send', client: 1 })
  yield act({ do: 'producer', client: 2, topic: TOPIC, rate: 0, mode: 'all' })
  yield act({ do: 'send', client: 2 })
  yield watch(
    'The first producer has old metadata, and a new one learns of the new leader.',
    0.25,
    () => {
      return producer(run, 1).acknowledged === 2 && producer(run, 2).acknowledged === 1
    },
  )
  yield say(
    'The logs now differ at offset 1, and only their leader epochs tell which record is right.',
    `Reconnect node ${old}`,
  )
  yield act({ do: 'reconnect', node: old })
  yield watch(`Node ${old} finds the controller again.`, 1, () => at(old)?.role === 'follower')
  yield watch(
    `Node ${old} learns of epoch ${epoch}, and fetches from the new leader.`,
    SLOWLY,
    () => end(old) < 2,
  )
  yield say(
    `The leader has answered that epoch 0 ends at offset 1, so node ${old} has truncated its log there.`,
  )
  yield watch(
    `Node ${old} fetches the right record.`,
    0.25,
    () => isr().length === 3 && at(old)?.highWatermark === 2,
  )
  return 'All three logs are the same again, and record 1.2, which only the zombie had, is gone although it was acknowledged with acks=1.'
}

export const acks: Lesson = function* (run) {
  const { third: old } = cast(run)
  const { end, isr, successorOf } = partitionIn(run)
  const [quick, safe] = [() => producer(run, 1), () => producer(run, 2)]
  yield show('replica', 'topics')
  yield* createTopic(run, old)
  yield act({ do: 'producer', client: 1, topic: TOPIC, rate: 1, mode: '1' })
  yield act({ do: 'producer', client: 2, topic: TOPIC, rate: 1, mode: 'all' })
  yield skipTo(() => safe().acknowledged >= 2)
  yield say(
    'With acks=1, the leader answers producer-1 at once; with acks=all, it answers producer-2 when the ISR has the record.',
    `Cut the leader off`,
  )
  yield act({ do: 'isolate', node: old })
  yield watch(
    `Node ${old} goes on acknowledging the records of producer-1, while producer-2 waits.`,
    1,
    () => {
      return successorOf(old) !== undefined && safe().waiting <= 1
    },
  )
  const leader = successorOf(old) ?? 0
  yield say(
    `The requests of producer-2 timed out (after 2 s here, and 30 s by default), so it has repeated its records at the new leader, node ${leader}, while producer-1 has noticed nothing.`,
    `Reconnect node ${old}`,
  )
  yield act({ do: 'reconnect', node: old })
  yield watch(`Node ${old} becomes a follower, and truncates what only it has.`, 1, () => {
    return isr().length === 3 && isr().every((id) => end(id) === end(leader))
  })
  return `Producer-1 has lost ${quick().lost} of its ${quick().acknowledged} acknowledged records with acks=1, and producer-2 has lost ${safe().lost} of ${safe().acknowledged} with acks=all.`
}
