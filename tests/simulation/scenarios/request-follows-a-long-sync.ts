import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N3: a synchronous call stops a follower for 5 s, and it then sends a fetch. That fetch leaves only ' +
    'after the call. An earlier answer would make the follower misjudge the clock of its leader, and ' +
    'accept the old requests that have waited for it.',
  script: quietScript(51, { controllers: 0, nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const { network } = harness.cluster
    await harness.write(10_000, ['before'])
    const stopped = new Map<number, number>()
    for (const { id, machine, parts } of harness.cluster.nodes) {
      parts?.broker?.host.replicas.progress.listen(({ step }) => {
        if (step !== 'received' || stopped.size > 0) return
        stopped.set(id, network.dropped(id).stale)
        machine.block(5_000)
      })
    }
    const clock = harness.scheduler
    const beganMs = clock.now()
    await harness.write(20_000, ['during'])
    const ms = clock.now() - beganMs
    harness.require(ms > 1_000, 'the write waits for the fetch of the stopped follower', { ms })
    await harness.until('N3', 'the old requests are dropped', 10_000, () =>
      [...stopped].some(([id, before]) => network.dropped(id).stale > before),
    )
  },
}
