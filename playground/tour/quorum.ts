/** The lessons on the metadata quorum and the controller. */
import { duration } from '../../runtime/observe/model/words.ts'
import { NODES } from '../model/actions.ts'
import {
  act,
  activeController,
  cast,
  createTopic,
  type Lesson,
  nodeThatIs,
  pass,
  SLOWLY,
  say,
  show,
  TOPIC,
  watch,
} from './cues.ts'

export const metadataLog: Lesson = function* (run) {
  const { node } = run.nodes
  const { controller, second } = cast(run)
  const end = () => node(controller)?.quorum.endOffset() ?? 0
  yield show('quorum', 'metadata')
  yield* pass(run, 3_000)
  yield say(
    'These three Kafka nodes run in your browser with Samsa’s code, and each is both a controller and a broker.',
  )
  yield say(
    `The metadata log holds the cluster’s brokers, topics and configurations, and only its leader, node ${controller}, writes new records.`,
    'Create a topic',
  )
  const before = end()
  yield act({ do: 'topic', topic: TOPIC, partitions: 1, leader: second })
  yield watch('The request travels to the active controller.', SLOWLY, () => end() > before)
  const appended = end()
  yield say(
    `Node ${controller} has appended the topic as ${appended - before} records, which are pale because no other node has them yet.`,
  )
  yield watch('The followers fetch the records.', SLOWLY, () => {
    return (node(controller)?.quorum.highWatermark() ?? 0) >= appended
  })
  yield say(
    'Two of three nodes have the records, so they are committed and survive the loss of any one node.',
  )
  yield watch('The next fetches tell the followers that the records are committed.', SLOWLY, () =>
    NODES.every((id) => node(id)?.loader.image().topicByName(TOPIC)),
  )
  return `Each node has replayed the same records in the same order, so all three agree on ${TOPIC}, and a node that was away only has to fetch what it missed, or a snapshot.`
}

export const election: Lesson = function* (run) {
  const { node, role } = run.nodes
  const { controller: first } = cast(run)
  const epochOf = (id = 0) => role(id)?.context.epoch
  yield show('quorum', 'metadata')
  yield* pass(run, 3_000)
  yield say(
    `Node ${first} leads the quorum in epoch ${epochOf(first)}, and the others fetch from it.`,
    `Kill node ${first}`,
  )
  yield act({ do: 'kill', node: first })
  yield watch(
    'The fetches of the followers fail, and Samsa’s own probes find the leader dead; Kafka would wait 2 s (controller.quorum.fetch.timeout.ms).',
    SLOWLY,
    () => nodeThatIs(run, 'prospective'),
  )
  yield say(
    `Node ${nodeThatIs(run, 'prospective')} has given up on its leader, and asks for pre-votes to learn whether it could win.`,
  )
  yield watch(
    'A voter grants a pre-vote only if it has lost the leader, too, and its own log is not ahead.',
    SLOWLY,
    () => nodeThatIs(run, 'candidate'),
  )
  const candidate = nodeThatIs(run, 'candidate')
  yield say(
    `A majority would vote for node ${candidate}, so it raises the epoch to ${epochOf(candidate)} and asks for real votes.`,
  )
  yield watch(
    'Each voter has one vote in an epoch, and refuses a candidate whose log is behind its own.',
    SLOWLY,
    () => nodeThatIs(run, 'leader'),
  )
  const leader = nodeThatIs(run, 'leader') ?? 0
  yield say(
    `Node ${leader} has two of three votes, so it leads, and it begins its epoch with a LeaderChange record.`,
  )
  yield watch('The new leader announces itself with BeginQuorumEpoch.', SLOWLY, () =>
    activeController(run),
  )
  yield say('The follower has that record, so the quorum works again.', `Start node ${first} again`)
  yield act({ do: 'start', node: first })
  yield watch(
    `Node ${first} learns of the new epoch, and fetches what it has missed.`,
    0.25,
    () => {
      const [own, leaders] = [node(first)?.quorum, node(leader)?.quorum]
      return role(first)?.state === 'follower' && own?.highWatermark() === leaders?.endOffset()
    },
  )
  return `Node ${first} now follows node ${leader} in epoch ${epochOf(leader)}, and all three logs are the same again.`
}

export const standby: Lesson = function* (run) {
  const { node } = run.nodes
  const { controller: first, second } = cast(run)
  yield show('controller', 'metadata')
  yield* createTopic(run, second, 3)
  yield say(
    `Only node ${first} decides, but the two standby controllers replay every record and hold the same metadata in memory.`,
    `Kill node ${first}`,
  )
  yield act({ do: 'kill', node: first })
  yield watch('The quorum elects a new leader.', SLOWLY, () => nodeThatIs(run, 'leader'))
  const [next = 0, electedAtMs] = [nodeThatIs(run, 'leader'), run.nowMs()]
  yield say(
    `Node ${next} has won, and it has nothing to load, whereas a controller with ZooKeeper had to read all partitions first.`,
  )
  yield watch('It only waits until the first record of its epoch is committed.', SLOWLY, () =>
    activeController(run),
  )
  const tookMs = run.nowMs() - electedAtMs
  yield say(
    `Node ${next} is the active controller ${duration(tookMs)} after its election, although the playground delays each message.`,
  )
  yield watch(
    `It moves the partitions of node ${first} once Samsa’s own probes find that node dead; Kafka would wait 9 s for its heartbeats.`,
    SLOWLY,
    () => {
      return node(next)?.loader.image().brokers().get(first)?.fenced
    },
  )
  return `With the last records of the log, node ${next} has fenced broker ${first} and left no partition with it as the leader.`
}

export const fencing: Lesson = function* (run) {
  const { image, partitionState } = run.nodes
  const { controller, third: broker } = cast(run)
  const isFenced = () => image()?.brokers().get(broker)?.fenced
  const leader = () => partitionState(TOPIC, 0)?.leader
  yield show('brokerRegistration', 'metadata')
  yield* createTopic(run, broker)
  yield say(
    `Broker ${broker} leads ${TOPIC}-0, and it sends the controller a heartbeat every 2 s.`,
    `Freeze node ${broker}`,
  )
  yield act({ do: 'freeze', node: broker })
  yield watch(
    `A frozen node looks like a slow one, so node ${controller} waits 9 s for a heartbeat (broker.session.timeout.ms).`,
    1,
    isFenced,
  )
  yield say(
    `The controller has fenced broker ${broker}: clients no longer learn of it, and broker ${leader()} leads ${TOPIC}-0.`,
    `Thaw node ${broker}`,
  )
  yield act({ do: 'thaw', node: broker })
  yield watch(
    `Broker ${broker} catches up with the metadata log, and sends heartbeats again.`,
    0.25,
    () => !isFenced(),
  )
  return `Broker ${broker} is unfenced by another record in the log, and ${TOPIC}-0 stays with broker ${leader()} until a preferred election, which Kafka runs every 5 minutes and the playground never.`
}
