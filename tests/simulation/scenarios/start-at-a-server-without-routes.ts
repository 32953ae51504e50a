import { quietScript, type Scenario } from '../world/harness.ts'
import { isHealthy } from '../world/world.ts'

export const scenario: Scenario = {
  lesson:
    'N11: a node starts while its own NATS server has no route to the other one. It has never ' +
    'heard a peer, but must find them at the other server, and return once the route is up.',
  script: quietScript(74, { nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const { cluster } = harness
    // Nodes 1 and 3 share the other server.
    const node = cluster.node(2)
    const isAt = (state: string) => () =>
      node.parts?.link.natsStatus?.().state === state && isHealthy(cluster)
    cluster.kill(node)
    await harness.pass(3_000)
    cluster.network.split(true)
    cluster.start(node)
    await harness.until('N11', 'the node joins through the other server', 20_000, isAt('atAnother'))
    cluster.network.split(false)
    await harness.until('N11', 'the node returns', 20_000, isAt('atOwnServer'))
  },
}
