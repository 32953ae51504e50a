import { quietScript, type Scenario } from '../world/harness.ts'

const names = ['first', 'second', 'third', 'fourth', 'fifth', 'sixth']
const partitions = 2
const script = quietScript(55)

export const scenario: Scenario = {
  lesson:
    'KAFKA-19012, S12: many topics are under load on slow links, while connections break and ' +
    'requests time out. Each message must arrive as it was sent, and each value must be read from ' +
    'the topic and partition that it was written to.',
  script: {
    ...script,
    workload: {
      ...script.workload,
      topics: names.map((name) => ({ name, partitions, configs: {} })),
    },
  },
  async play(harness) {
    const { cluster, scheduler } = harness
    const random = harness.random.fork('load')
    cluster.network.faults = { ...cluster.network.faults, delayMs: 15 }
    cluster.sockets.delayMs = 5
    let acked = 0
    let sent = 0
    let isOn = true
    function send(): void {
      if (!isOn) return
      for (let each = 0; each < 4; each++) {
        // Only long reads get memory of their own, which the next read can take at once.
        const bytes = sent % 8 === 0 ? 34_000 : random.below(4_000)
        const value = `load-${sent++}-${String(sent % 10).repeat(bytes)}`
        const topic = random.pick(names)
        harness.send([value], random.below(partitions), topic).then((outcome) => {
          if (outcome.acked) acked++
        }, harness.fail)
      }
      scheduler.after(30, send)
    }
    send()
    for (let turn = 0; turn < 12; turn++) {
      await harness.pass(600)
      if (turn % 3 === 0)
        harness.act({ do: 'clientCut', node: random.pick([1, 2, 3]), forMs: 6_000 })
      if (turn % 4 === 1) harness.act({ do: 'isolate', node: random.pick([1, 2, 3]), forMs: 3_000 })
      harness.act({ do: 'reset' })
    }
    isOn = false
    await harness.pass(20_000)
    cluster.sockets.delayMs = 0.2
    harness.require(acked > 300, 'many records are acknowledged', { acked, sent })
  },
}
