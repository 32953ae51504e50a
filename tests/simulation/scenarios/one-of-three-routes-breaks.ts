import { quietScript, type Scenario } from '../world/harness.ts'
import { isHealthy } from '../world/world.ts'

const ROUTES = [
  [0, 1],
  [0, 2],
  [1, 2],
] as const

export const scenario: Scenario = {
  lesson:
    'N7: each of three machines has a NATS server, and one route breaks. Its two nodes still hear ' +
    'the third, but one of them must move, also if it has restarted behind the broken route.',
  script: quietScript(63, { partitions: 3, nats: { maxPayload: 1024 * 1024, servers: 3 } }),
  async play(harness) {
    const { cluster, until } = harness
    const areHome = () =>
      cluster.nodes.every(({ parts }) => parts?.link.natsStatus?.().state === 'atOwnServer')
    const hasMoved = () =>
      cluster.nodes.some(({ parts }) => parts?.link.natsStatus?.().state === 'atAnother')
    async function mend() {
      cluster.network.split(false)
      await until('N11', 'all nodes return', 200_000, () => areHome() && isHealthy(cluster))
      await harness.pass(10_000)
    }
    // Each node fetches from both others.
    for (const partition of [0, 1, 2]) await harness.write(10_000, [`to ${partition}`], partition)

    for (const route of ROUTES) {
      cluster.network.split(true, route)
      await until('N7', 'a node moves within a session', 6_000, hasMoved)
      await mend()
    }
    // Node 2 uses server 2, and node 3 uses server 0.
    cluster.network.split(true, [0, 2])
    cluster.kill(cluster.node(2))
    cluster.start(cluster.node(2))
    await until(
      'N7',
      'the restarted node catches up',
      30_000,
      () => hasMoved() && isHealthy(cluster),
    )
    await mend()
  },
}
