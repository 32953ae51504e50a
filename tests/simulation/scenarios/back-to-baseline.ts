import { type Harness, quietScript, type Scenario } from '../world/harness.ts'

const brokers = [1, 2, 3]
const script = quietScript(56, { partitions: 4 })

const sumOf = (
  { cluster }: Harness,
  countOf: (node: Harness['cluster']['nodes'][number]) => number,
) => cluster.nodes.reduce((all, node) => all + countOf(node), 0)

/**
 * Counts the timers of all nodes together, since the sum does not depend on where the leaders are.
 * Returns the highest count within some seconds.
 */
async function timersAtRest(harness: Harness): Promise<number> {
  let most = 0
  for (let look = 0; look < 40; look++) {
    await harness.pass(97)
    most = Math.max(
      most,
      sumOf(harness, ({ machine }) => machine.pendingTimers()),
    )
  }
  return most
}

/**
 * A node keeps the newest segment of each log open, for reads and writes. The indexes are in
 * memory.
 */
function checkFiles(harness: Harness): void {
  for (const { id, disk } of harness.cluster.nodes) {
    const logs = [...disk.files()].filter((path) => path.endsWith('.log')).length
    const files = disk.openFiles()
    harness.require(files <= logs + 2, 'at most one file per log is open, and two more', {
      id,
      files,
      logs,
    })
  }
}

export const scenario: Scenario = {
  lesson:
    'L7: nodes live through network cuts, connection resets, a restart of the NATS server, ' +
    'abandoned groups and hostile clients. When all is healed, they must hold no more timers than ' +
    'nodes that have just started (each open request, waiter and chart has one timer), no ' +
    'superfluous open files, and no connection without a client.',
  script: {
    ...script,
    workload: { ...script.workload, groups: [{ id: 'readers', topic: 'first' }] },
  },
  async play(harness) {
    const { cluster } = harness
    const { sockets } = cluster
    const random = harness.random.fork('faults')
    const sending = harness.keepSending(100)
    for (let turn = 0; turn < 20; turn++) {
      const node = random.pick(brokers)
      const member = `member-${turn % 4}`
      harness.act({ do: 'joinGroup', group: 'readers', member })
      harness.act({ do: 'hostile', node, seed: turn, forMs: 500 })
      if (turn % 2 === 0) harness.act({ do: 'reset' })
      if (turn % 3 === 0) harness.act({ do: 'killMember', group: 'readers', member })
      if (turn % 4 === 1) harness.act({ do: 'isolate', node, forMs: 1_500 })
      if (turn % 5 === 2) harness.act({ do: 'clientCut', node, forMs: 1_000 })
      if (turn % 7 === 3) harness.act({ do: 'serverRestart', forMs: 300 })
      await harness.pass(2_000)
    }
    sending.stop()
    for (let each = 0; each < 4; each++) {
      harness.act({ do: 'leaveGroup', group: 'readers', member: `member-${each}` })
    }
    await harness.pass(60_000)
    const lived = await timersAtRest(harness)
    await harness.pass(60_000)
    const rested = await timersAtRest(harness)
    harness.trace.note('rested', { lived, rested })
    harness.require(rested <= lived + 12, 'L7: an idle cluster adds no timers', { lived, rested })
    checkFiles(harness)
    const connections = sumOf(harness, ({ id }) => sockets.connections(id))
    harness.require(connections <= sockets.held(), 'each connection has a client', {
      connections,
      held: sockets.held(),
    })
    for (const id of brokers) {
      const node = cluster.node(id)
      harness.act({ do: 'kill', node: id, forMs: 300 })
      await harness.pass(301)
      await harness.until('L1', 'the broker is unfenced', 20_000, () => harness.isUnfenced(node))
      await harness.pass(3_000)
    }
    await harness.pass(30_000)
    const fresh = await timersAtRest(harness)
    const freshConnections = sumOf(harness, ({ id }) => sockets.connections(id))
    const counts = { lived, fresh, connections, freshConnections }
    harness.trace.note('timers', counts)
    const isAtBaseline = lived - connections <= fresh - freshConnections + 3
    harness.require(isAtBaseline, 'the number of timers returns to that of fresh nodes', counts)
  },
}
