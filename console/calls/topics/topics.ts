/** The calls of the page Topics. They use the user's client, so the brokers authorize them. */
import * as v from 'valibot'
import { internalContentOf } from '../../../actors/metadata/topic-names.ts'
import { alterConfigs, describeConfigs } from '../../../runtime/client/configs.ts'
import { emptyTopic } from '../../../runtime/client/emptying.ts'
import { createTopic, deleteTopics, setPartitionCount } from '../../../runtime/client/topics.ts'
import { reject } from '../../../transport/protocol/errors.ts'
import { list, name, options, text, whole } from '../../../util/shape.ts'
import type { CallTable } from '../../context/call.ts'
import { detailOf, figuresOfAll, summariesOfAll } from './partitions.ts'
import { readersOf } from './readers.ts'
import { recordCalls } from './record-calls.ts'

const INT16_MAX = 2 ** 15 - 1

const nothing = () => options({})
const ofTopic = () => options({ topic: name('topic') })
const done = () => ({})

function spareInternal(topic: string, advice: string): void {
  const content = internalContentOf(topic)
  if (content)
    reject('INVALID_TOPIC_EXCEPTION', `${topic} is an internal topic with ${content}, so ${advice}`)
}

export const topicCalls: CallTable = {
  ...recordCalls,
  topicList: { needs: [], input: nothing, run: summariesOfAll },
  topicFigures: { needs: [], input: nothing, run: figuresOfAll },
  topicReaders: {
    needs: [],
    input: () => options({ topic: v.optional(name('topic')) }),
    run: (context, { topic }) => readersOf(context, topic),
  },
  topicDetail: {
    needs: [],
    input: ofTopic,
    run: ({ client }, { topic }) => detailOf(client, topic),
  },
  topicConfigs: {
    needs: [],
    input: ofTopic,
    run: ({ client }, { topic }) => describeConfigs(client, { type: 'topic', name: topic }),
  },
  setTopicConfig: {
    needs: [],
    input: () =>
      options({ topic: name('topic'), name: name('configuration'), value: v.optional(text()) }),
    run({ client }, { topic, name, value = null }) {
      if (name === 'cleanup.policy' && value !== 'compact')
        spareInternal(topic, 'the console does not let retention delete from it')
      return alterConfigs(client, { type: 'topic', name: topic }, new Map([[name, value]])).then(
        done,
      )
    },
  },
  createTopic: {
    needs: [],
    input: () =>
      options({
        topic: name('topic'),
        partitions: v.optional(whole(1)),
        replicationFactor: v.optional(whole(1, INT16_MAX)),
        configs: list(options({ name: name('configuration'), value: text() }), 'a list'),
      }),
    run({ client }, { configs, ...topic }) {
      const config = Object.fromEntries(configs.map(({ name, value }) => [name, value]))
      return createTopic(client, { ...topic, config }).then(done)
    },
  },
  addPartitions: {
    needs: [],
    input: () => options({ topic: name('topic'), total: whole(1) }),
    async run({ client }, { topic, total }) {
      spareInternal(topic, 'its partitions must stay as they are')
      return setPartitionCount(client, topic, total).then(done)
    },
  },
  emptyTopic: {
    needs: [],
    input: ofTopic,
    async run({ client }, { topic }) {
      spareInternal(topic, 'the console does not empty it')
      return emptyTopic(client, topic).then(done)
    },
  },
  deleteTopic: {
    needs: [],
    input: () => options({ topic: name('topic'), evenIfInternal: v.optional(v.boolean()) }),
    async run({ client }, { topic, evenIfInternal }) {
      if (!evenIfInternal) spareInternal(topic, 'deleting it needs a confirmation')
      const [deleted] = await deleteTopics(client, [topic])
      if (deleted?.failure !== undefined) throw deleted.failure
      return done()
    },
  },
}
