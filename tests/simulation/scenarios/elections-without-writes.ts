import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'KAFKA-10706: five leaders in turn write nothing, and then one record is appended. The first ' +
    'leader returns with an uncommitted tail. It must truncate the tail after one fetch, and get ' +
    'the record with the next fetch.',
  script: quietScript(49, { controllers: 3, config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    const { cluster } = harness
    await harness.within(5_000, 'the record is answered', harness.send(['before']))
    const former = harness.node('leader of first-0')
    harness.intercept(({ from, what }) => from === former.id && what === 'Fetch answer')
    cluster.sockets.unreachable.clear()
    const unknown = ['tail-1', 'tail-2', 'tail-3'].map((value) => harness.send([value]))
    const hasTail = () => harness.entries(former).length === 4
    await harness.waitFor(5_000, 'the leader has an uncommitted tail', hasTail)
    // Keep the producer away, so that it does not send the records again before the fifth election.
    for (const { id, isBroker } of cluster.nodes) if (isBroker) cluster.sockets.unreachable.add(id)
    cluster.kill(former)
    harness.intercept(() => false)
    for (let election = 1; election <= 5; election++) {
      const leads = () => {
        const { leaderEpoch, isr } = harness.partition()
        return leaderEpoch === election && (election === 1 || isr.length === 2)
      }
      await harness.waitFor(12_000, 'another broker leads', leads)
      if (election === 5) break
      harness.act({ do: 'kill', node: harness.partition().leader, forMs: 1_000 })
    }
    harness.require(
      [1, 2, 3].every((id) => id === former.id || harness.entries(cluster.node(id)).length === 1),
      'nothing was written',
      {},
    )
    cluster.sockets.unreachable.clear()
    await harness.within(30_000, 'the producer sends the tail again', Promise.all(unknown))
    const leader = harness.node('leader of first-0')
    const held = harness.entries(leader).length
    let fetches = 0
    const isSettled = () => harness.entries(former).length === held && former.parts !== undefined
    harness.intercept(({ from, to, what }) => {
      if (from === former.id && to === leader.id && what === 'Fetch') {
        // While the truncation is synced, a fetch only takes the partition out of the session.
        if (harness.replica(former).log?.truncating() !== undefined) return false
        harness.checker.logs.refresh()
        if (!isSettled() || harness.entries(former).at(-1)!.epoch < 5) fetches++
      }
      return false
    })
    // If the sync ended during that fetch, one more would find that the empty session is closed.
    former.disk.faults.syncMsMin = 20
    cluster.start(former)
    const isEqual = () => isSettled() && harness.partition().isr.includes(former.id)
    await harness.waitFor(12_000, 'the former leader is back in the ISR', isEqual)
    harness.require(fetches <= 2, 'two fetches are enough', { fetches })
  },
}
