import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'KAFKA-10706: five leaders in turn write nothing, and then one record is appended. The first ' +
    'leader returns with an uncommitted tail. It must truncate the tail after one fetch, and get ' +
    'the record with the next fetch.',
  script: quietScript(49, { controllers: 3, config: { 'min.insync.replicas': '1' } }),
  async play(stage) {
    const { cluster } = stage
    await stage.within(5_000, 'the record is answered', stage.send(['before']))
    const former = stage.node('leader of first-0')
    stage.intercept(({ from, what }) => from === former.id && what === 'Fetch answer')
    cluster.sockets.unreachable.clear()
    const unknown = ['tail-1', 'tail-2', 'tail-3'].map((value) => stage.send([value]))
    const hasTail = () => stage.entries(former).length === 4
    await stage.until('scenario', 'the leader has an uncommitted tail', 5_000, hasTail)
    // Keep the producer away, so that it does not send the records again before the fifth election.
    for (const { id, isBroker } of cluster.nodes) if (isBroker) cluster.sockets.unreachable.add(id)
    cluster.kill(former)
    stage.intercept(() => false)
    for (let election = 1; election <= 5; election++) {
      const leads = () => {
        const { leaderEpoch, isr } = stage.partition()
        return leaderEpoch === election && (election === 1 || isr.length === 2)
      }
      await stage.until('scenario', 'another broker leads', 12_000, leads)
      if (election === 5) break
      stage.act({ do: 'kill', node: stage.partition().leader, forMs: 1_000 })
    }
    stage.require(
      [1, 2, 3].every((id) => id === former.id || stage.entries(cluster.node(id)).length === 1),
      'nothing was written',
      {},
    )
    cluster.sockets.unreachable.clear()
    await stage.within(30_000, 'the producer sends the tail again', Promise.all(unknown))
    const leader = stage.node('leader of first-0')
    const held = stage.entries(leader).length
    let fetches = 0
    const isSettled = () => stage.entries(former).length === held && former.parts !== undefined
    stage.intercept(({ from, to, what }) => {
      if (from === former.id && to === leader.id && what === 'Fetch') {
        stage.checker.logs.refresh()
        if (!isSettled() || stage.entries(former).at(-1)!.epoch < 5) fetches++
      }
      return false
    })
    cluster.start(former)
    const isEqual = () => isSettled() && stage.partition().isr.includes(former.id)
    await stage.until('scenario', 'the former leader is back in the ISR', 12_000, isEqual)
    stage.require(fetches <= 2, 'two fetches are enough', { fetches })
  },
}
