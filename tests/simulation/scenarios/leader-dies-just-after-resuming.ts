import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const script = quietScript(436, { controllers: 1, config: { 'internal.slice.partitions': '2' } })
const replicas = Array.from({ length: 8 }, () => [1, 2])
Object.assign(script.workload.topics[0]!, { partitions: replicas.length, replicas })

export const scenario: Scenario = {
  lesson:
    'P7: a broker resumes a leadership in a late slice of its start, commits a record, tells its ' +
    'follower, and dies before the next image. The checker must have seen that high watermark.',
  script,
  async play(harness) {
    const { cluster, scheduler } = harness
    const { until, stopAll, start } = restarts(harness)
    const leader = cluster.node(1)
    harness.intercept(({ what }) => what === 'Fetch answer')
    for (const index of replicas.keys()) void harness.send([`record ${index}`], index)
    await harness.pass(500)
    await stopAll()
    harness.intercept(() => false)
    leader.slowTurnMs = 60
    let isKilled = false
    scheduler.onStep(() => {
      const last = [...(leader.parts?.broker?.host.replicas.loaded() ?? [])][replicas.length - 1]
      if (isKilled || last?.role !== 'leader' || last.highWatermark === 0) return
      isKilled = true
      cluster.kill(leader)
      harness.require(harness.checker.committedEnd(last) === 1, 'the checker knows of the commit')
    })
    start(1, 2, 3, 4)
    await until('the leader commits the record', () => isKilled)
    leader.slowTurnMs = 0
  },
}
