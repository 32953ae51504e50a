/** Everything that a lesson can do to the cluster, and see of it. */

import type { Clock } from '../../actors/ports/clock.ts'
import type { Control } from '../../console/model/controls.ts'
import type { LessonReplica } from '../../console/model/faults.ts'
import type { NodeParts } from '../../runtime/observe/common/parts.ts'
import { UserError } from '../../runtime/system/user-error.ts'
import { errorName } from '../../transport/protocol/errors.ts'
import { encodeBatch } from '../../transport/records/records.ts'
import { Produce } from '../../transport/schemas/00-produce.ts'
import { sleep } from '../../transport/timers.ts'
import type { Kit } from '../kit.ts'
import { createTopics, deleteTopics, type TopicOptions } from '../topics/topics.ts'

export type StagePorts = {
  kit: Kit
  /** The nodes that run or are frozen. */
  nodes(): NodeParts[]
  perform(control: Control): unknown
  codeOf(control: Control): string
  /** The controls that end the present faults of nodes, disks and the network. */
  endings(): Control[]
}

type Step = { text: string; button: string; waiting: string; code: (Control | string)[] }

/** It yields a step, and goes on when the user has pressed that step's button. It returns its last text. */
export type Lesson = {
  needs: { voters: number; brokers: number }
  play(stage: Stage): AsyncGenerator<Step, string>
}

const LOOK_EVERY_MS = 20
/** With Kafka's defaults, no step takes a quarter of this. */
const PATIENCE_MS = 60_000
/** Later versions name topics by id. */
const PRODUCE_UP_TO = 12

/** @param code controls, or lines of a test */
export const step = (
  text: string,
  button: string,
  waiting: string,
  ...code: Step['code']
): Step => ({ text, button, waiting, code })

export const seconds = (ms: number): string =>
  `${Number((ms / 1_000).toFixed(ms < 1_000 ? 2 : 1))} s`

/** @param look returns undefined or false while it is too early */
async function waitFor<T>(
  clock: Clock,
  what: string,
  look: () => T | undefined | false | Promise<T | undefined | false>,
  signal: AbortSignal,
): Promise<T> {
  const deadline = clock.monotonic() + PATIENCE_MS
  for (;;) {
    signal.throwIfAborted()
    const found = await look()
    if (found !== undefined && found !== false) return found
    if (clock.monotonic() > deadline) {
      throw new UserError(`the lesson waited ${seconds(PATIENCE_MS)} for ${what}, in vain`)
    }
    await sleep(clock, LOOK_EVERY_MS)
  }
}

/** The lesson's partition. Its own client lets requests wait without holding up the kit's. */
function partitionOn({ kit, nodes }: StagePorts, topic: string) {
  const client = kit.client().fork()
  const state = () => kit.image()?.topicByName(topic)?.partition(0)
  const replicas = (): LessonReplica[] =>
    nodes().flatMap(({ node: { nodeId: node }, broker }) => {
      const replica = broker?.host.replicas.get({ topic, partition: 0 })
      if (replica === undefined) return []
      return {
        node,
        isLeader: replica.isLeader(),
        leaderEpoch: replica.leaderEpoch(),
        logEndOffset: replica.logEndOffset(),
        highWatermark: replica.highWatermark(),
        isInSync: state()?.isr.includes(node) ?? false,
      }
    })
  return {
    client,
    state,
    replicas,
    replica: (node: number) => replicas().find((each) => each.node === node),
    /** Sends one record to this broker, once. */
    async write(node: number, value: string, acks: 1 | -1, timeoutMs = PATIENCE_MS) {
      const record = { key: null, value: Buffer.from(value), timestamp: client.clock.now() }
      const records = encodeBatch({ baseOffset: 0, leaderEpoch: -1, records: [record] })
      const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }]
      const body = { transactionalId: null, acks, timeoutMs, topicData }
      const to = { node, upTo: PRODUCE_UP_TO, timeoutMs: timeoutMs + PATIENCE_MS }
      const result = (await client.request(Produce, body, to)).responses[0]?.partitionResponses[0]
      return { error: errorName(result?.errorCode ?? -1), offset: result?.baseOffset ?? -1 }
    },
  }
}

export type Stage = ReturnType<typeof createStage>

/** @param closed aborts when the cluster is closed */
export function createStage(ports: StagePorts, topic: string, closed: AbortSignal) {
  const { kit, nodes, perform, endings } = ports
  const { clock } = kit.world
  const left = new AbortController()
  const partition = partitionOn(ports, topic)
  let mayHaveTopic = false
  const until = <T>(what: string, look: Parameters<typeof waitFor<T>>[2]) =>
    waitFor(clock, what, look, left.signal)

  /** The active controller of the newest epoch. */
  function activeController() {
    const [newest] = nodes()
      .filter(({ controller }) => controller?.isActive())
      .map((parts) => ({ parts, id: parts.node.nodeId, ...parts.quorum.role().context }))
      .sort((a, b) => b.epoch - a.epoch)
    return newest && { ...newest, voters: newest.voters.map(({ id }) => id).sort((a, b) => a - b) }
  }

  return {
    topic,
    partition,
    until,
    perform,
    now: clock.monotonic,
    node: (id: number) => nodes().find(({ node }) => node.nodeId === id),
    brokers: () =>
      nodes()
        .flatMap(({ node, broker }) => (broker ? node.nodeId : []))
        .sort((a, b) => a - b),
    isFenced: (id: number) => kit.image()?.brokers().get(id)?.fenced !== false,
    controller: () => until('an active controller', activeController),
    async createTopic(options: TopicOptions): Promise<void> {
      mayHaveTopic = true
      await createTopics(partition.client, { [topic]: options }, kit.until)
      // The client learns all addresses now, since a fenced broker will not be listed.
      await partition.client.metadata([])
    },
    /** Ends the waits and requests of the step that is under way. */
    leave(): void {
      left.abort()
      partition.client.close()
    },
    async restore(): Promise<void> {
      // A node cannot start while its disk or its network fails.
      const all = endings().sort((a, b) => Number(a.call === 'start') - Number(b.call === 'start'))
      await Promise.all(all.map(async (control) => perform(control)))
      await kit.until.ready({ timeoutMs: PATIENCE_MS })
      const isGone = async () => {
        if (partition.state() === undefined) return true
        // The request fails while the controller changes.
        await deleteTopics(kit.client(), [topic]).catch(() => {})
        return false
      }
      if (mayHaveTopic) await waitFor(clock, `the deletion of ${topic}`, isGone, closed)
    },
  }
}

/** @throws UserError if a write has ended otherwise than the lesson is about to say */
export function expectAnswer(written: { error: string }, expected = 'NONE'): void {
  if (written.error === expected) return
  throw new UserError(
    `a write was answered with ${written.error}, but the lesson expected ${expected}`,
  )
}
