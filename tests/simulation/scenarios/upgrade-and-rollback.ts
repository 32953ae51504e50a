import { headOf } from '../../../transport/links/rpc.ts'
import { Fetch } from '../../../transport/messages/01-fetch.ts'
import { DeleteTopics } from '../../../transport/messages/20-delete-topics.ts'
import { errorCodes } from '../../../transport/protocol/errors.ts'
import type { SimNode } from '../world/cluster.ts'
import { type Harness, quietScript, type Scenario } from '../world/harness.ts'
import type { Release } from '../world/releases.ts'

export const scenario: Scenario = {
  lesson:
    'N15: under load, the nodes restart in turn as a release that knows one version more of ' +
    'every request. Then they are killed in turn, and return as the current release. Each pair of nodes ' +
    'must use its highest common version, and must not ask for it again.',
  script: quietScript(89, { nats: { maxPayload: 1024 * 1024 }, partitions: 3 }),
  async play(harness) {
    const { cluster } = harness
    const sending = harness.keepSending(100)
    async function replace(node: SimNode, how: 'stop' | 'kill', release: Release) {
      cluster[how](node)
      await harness.waitFor(15_000, 'the node ends', () => node.end === undefined)
      node.release = release
      harness.start(node)
      const isBack = () => harness.isUnfenced(node) && harness.partition().isr.length === 3
      await harness.waitFor(30_000, 'N15: the node rejoins', isBack)
      await forwardAtEachBroker(harness)
      await harness.pass(3_000)
      await checkFetches(harness)
    }
    for (const node of cluster.nodes) await replace(node, 'stop', 'next')
    // The others have open requests in the new version at the leader of the quorum.
    const first = harness.node('controller')
    await replace(first, 'kill', 'current')
    for (const node of cluster.nodes) if (node !== first) await replace(node, 'kill', 'current')
    sending.stop()
  },
}

async function forwardAtEachBroker(harness: Harness): Promise<void> {
  const admin = harness.client('admin')
  for (const { address } of harness.cluster.nodes) {
    const request = { topicNames: ['absent'], timeoutMs: 5_000 }
    const asking = admin.request(address, DeleteTopics, 5, request, 8_000)
    const { responses } = await harness.within(9_000, 'the broker answers', asking)
    const isDecided = responses[0]?.errorCode === errorCodes.UNKNOWN_TOPIC_OR_PARTITION
    harness.require(isDecided, 'N15: the controller decides a forwarded request', responses)
  }
}

async function checkFetches(harness: Harness): Promise<void> {
  const { network, node } = harness.cluster
  const { onAnswer } = network
  const seen = new Set<string>()
  const wrong: string[] = []
  let questions = 0
  harness.intercept(({ what, bytes }) => {
    if (what === 'namesakes' && bytes.includes('versions')) questions++
    return false
  })
  network.onAnswer = (asked, caller, api, request, response) => {
    onAnswer(asked, caller, api, request, response)
    if (api !== 'Fetch' && api !== 'Fetch.metadata') return
    const areNew = [asked, caller].every(({ nodeId }) => node(nodeId).release === 'next')
    const { version } = headOf(request)
    seen.add(api)
    if (version !== Fetch.versions[1] + Number(areNew))
      wrong.push(`${api} v${version} from ${caller.nodeId} to ${asked.nodeId}`)
  }
  await harness.write(5_000, [`written at ${harness.scheduler.now()}`])
  await harness.pass(1_000)
  network.onAnswer = onAnswer
  harness.require(seen.size === 2, 'replicas and voters fetch')
  harness.require(wrong.length === 0, 'N15: nodes use their highest common version', wrong)
  harness.require(questions === 0, 'N15: a process is not asked again', { questions })
}
