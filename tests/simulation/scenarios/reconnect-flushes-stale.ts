import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N3: the NATS server is down for 8 s, and then for 60 s, while a leader is elected. Vote ' +
    'requests that were published before the clients noticed are sent when they reconnect. They ' +
    'are too old and must be dropped, and all nodes must come back.',
  script: quietScript(51, { controllers: 3, nats: { maxPayload: 1024 * 1024 } }),
  async play(stage) {
    const { cluster } = stage
    const { network, nodes } = cluster
    const { reconnectMs } = network
    const dropped = () => nodes.reduce((sum, { id }) => sum + network.dropped(id).stale, 0)
    for (const awayMs of [8_000, 60_000]) {
      const former = stage.node('controller')
      const epoch = stage.ledEpoch()
      let isAway = false
      stage.intercept(({ what, from }) => {
        if (what !== 'Vote' || isAway) return false
        isAway = true
        network.serverDown()
        // The sender reconnects later than the others, since messages to nodes that are not
        // connected yet would be lost.
        network.reconnectMs = (id) => reconnectMs(id) + (id === from ? 100 : 0)
        return false
      })
      stage.act({ do: 'kill', node: former.id, forMs: awayMs + 8_000 })
      await stage.until('scenario', 'a vote is requested', 10_000, () => isAway)
      await stage.pass(awayMs)
      const isVacant = !nodes.some(
        ({ parts }) => (parts?.quorum.rpc.leadership()?.epoch ?? -1) > epoch,
      )
      stage.require(isVacant, 'no leader is elected meanwhile', { awayMs })
      const before = dropped()
      network.serverUp()
      await stage.until('N3', 'stale votes are dropped', 1_000, () => dropped() > before)
      await stage.until('L1', 'the quorum has a leader', 15_000, () => stage.ledEpoch() > epoch)
      const areBack = () => nodes.every((node) => !node.isBroker || stage.isUnfenced(node))
      network.reconnectMs = reconnectMs
      await stage.until('N3', 'all nodes come back', 20_000, areBack)
      const { acked } = await stage.within(
        20_000,
        'the record is answered',
        stage.send([`${awayMs}`]),
      )
      stage.require(acked, 'the record is acknowledged', { awayMs })
      await stage.pass(12_000)
    }
  },
}
