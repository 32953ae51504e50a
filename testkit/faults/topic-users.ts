/**
 * Knows the connected clients that remember something of a topic which does not fit a new topic of
 * the same name: a position, its id, or its leader epochs.
 *
 * librdkafka ignores metadata with a lower leader epoch than it knows, also if the topic has a new id.
 * So a reset gives the new topics the epochs of the old ones. All other cases get a warning.
 */
import type { Intercepted } from '../../actors/connection/intercept.ts'
import { unchangedPartition } from '../../actors/controller/partition-change.ts'
import type { MetadataImage, TopicView } from '../../actors/metadata/image.ts'
import type { Departure } from '../../actors/requests/departure.ts'
import { isFetch } from './fetched.ts'
import { STREAM_THREAD, WARNINGS_MAX } from './stranded-clients.ts'

type Ports = { isAvailable(node: number): boolean; warn(text: string): void }
type Named = { name?: string; topic?: string; topicId?: string }
export type OldTopic = { id: string; name: string; epochs: number[] }
type User = { clientId: string; software: string; isConsumer: boolean; topics: Set<unknown> }

const TOPICS_MAX = 1_000
const RESTART = 'close it before, and create a new one afterwards'

const isLibrdkafka = ({ software }: User) => /rdkafka|^confluent-kafka/.test(software)

/** Call it before the deletion, because an image changes in place. */
export function remembered(topic: TopicView): OldTopic {
  const epochAt = (_: unknown, index: number) => topic.partition(index)?.leaderEpoch ?? 0
  const epochs = Array.from({ length: topic.partitionCount() }, epochAt)
  return { id: topic.id, name: topic.name, epochs }
}

/** Each record names the present leader again, which raises its epoch by one. */
export const raisedEpochs = ({ name, epochs }: OldTopic, image: MetadataImage) =>
  epochs.flatMap((epoch, index) => {
    const topic = image.topicByName(name)
    const state = topic?.partition(index)
    if (topic === undefined || state === undefined) return []
    const change = () => ({ ...unchangedPartition(topic.id, index), leader: state.leader })
    return Array.from({ length: epoch - state.leaderEpoch }, change)
  })

function epochProblem(user: User, topic: OldTopic): string | undefined {
  if (!isLibrdkafka(user) || topic.epochs.every((epoch) => epoch === 0)) return undefined
  return `the librdkafka client ${user.clientId} uses ${topic.name}, whose leaders have changed, and would ignore the leaders of a new topic with that name; ${RESTART}`
}

function problemOf(user: User, topic: OldTopic): string | undefined {
  const { clientId, software, isConsumer } = user
  if (software === 'kgo')
    return `the franz-go client ${clientId} uses ${topic.name}, and would never accept a new topic with that name; ${RESTART}`
  if (!isConsumer) return epochProblem(user, topic)
  if (STREAM_THREAD.test(clientId))
    return `the Kafka Streams application ${clientId.replace(STREAM_THREAD, '')} reads ${topic.name}, and fails without it; close it and call cleanUp() before, and start a new instance afterwards`
  return `the consumer ${clientId} reads ${topic.name}, so it may create the topic again, and skip new records before its old position; ${RESTART}`
}

export type TopicUsers = ReturnType<typeof topicUsers>

export function topicUsers({ isAvailable, warn }: Ports) {
  const users = new Map<Departure, User>()
  /** Since the latest reset, a librdkafka client has lost its broker, so it may run without a connection. */
  let isOneCutOff = false

  function enter({ caller }: Intercepted, departure: Departure, node: number): User {
    const [clientId, software] = [caller.clientId ?? '', caller.clientSoftwareName ?? '']
    const user = { clientId, software, isConsumer: false, topics: new Set() }
    users.set(departure, user)
    departure.whenOver(() => {
      users.delete(departure)
      isOneCutOff ||= isLibrdkafka(user) && !isAvailable(node)
    })
    return user
  }

  function warnOf(call: string, deleted: OldTopic[], problem: typeof problemOf): void {
    const found = [...users.values()].flatMap((user) =>
      deleted
        .filter(({ id, name }) => user.topics.delete(id) || user.topics.delete(name))
        .flatMap((topic) => problem(user, topic) ?? []),
    )
    for (const each of [...new Set(found)].slice(0, WARNINGS_MAX)) warn(`${call}: ${each}`)
  }

  return {
    note(asked: Intercepted, node: number): void {
      const { departure } = asked.caller
      if (!departure || !(isFetch(asked) || asked.handler.api.name === 'Produce')) return
      const user = users.get(departure) ?? enter(asked, departure, node)
      user.isConsumer ||= isFetch(asked)
      const { topics, topicData } = asked.request as { topics?: Named[]; topicData?: Named[] }
      for (const { name, topic, topicId } of topics ?? topicData ?? [])
        if (user.topics.size < TOPICS_MAX) user.topics.add(name || topic || topicId)
    },
    needEpochs: (): boolean => isOneCutOff || [...users.values()].some(isLibrdkafka),
    noteDeletion: (topic: OldTopic): void => warnOf('deleteTopic', [topic], problemOf),
    /** @param gone the topics that the reset has not created again */
    noteReset(gone: OldTopic[]): void {
      isOneCutOff = false
      warnOf('reset', gone, epochProblem)
    },
  }
}
