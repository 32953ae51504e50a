import { produceTo } from '../clients/raw-produce.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P10, P11: a late fetch reaches a deposed leader, after its follower has truncated for the next ' +
    'one. The deposed leader asks to add that follower to the ISR, and the controller must refuse.',
  script: replicaScript(473, [3, 1, 2]),
  async play(harness) {
    const { until, write, start } = restarts(harness)
    const [deposed, follower] = [harness.node(1), harness.node(3)]
    const late: (() => void)[] = []
    let isCutOff = false
    await write('a')
    harness.intercept(({ from, to, what, deliver }) => {
      if (from === 3 && to === 1 && what === 'Fetch') return late.push(deliver) > 0
      if (to === 2 && what === 'Fetch answer') return true
      return isCutOff && (from === 1 || to === 1)
    })
    const batch = {
      topic: 'first',
      partition: 0,
      records: [{ value: 'uncommitted' }],
      acks: 1 as const,
    }
    await harness.within(
      5_000,
      'it is stored',
      produceTo(harness.client('hasty'), follower.address, batch),
    )
    await until('broker 1 has the record', () => harness.entries(deposed).length === 2)
    harness.cluster.kill(follower)
    await until('broker 1 leads', () => harness.partition().leader === 1)
    start(3)
    await until('broker 3 is unfenced', () => harness.isUnfenced(follower))
    await harness.pass(1_000)
    isCutOff = true
    await until('broker 3 has truncated', () => harness.entries(follower).length === 1)
    for (const deliver of late) deliver()
    const { context } = harness.replica(deposed)
    await until('broker 1 proposes it', () => harness.replica(deposed).context !== context)
    harness.intercept(() => false)
  },
}
