import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'KAFKA-15019: the event loop of the active controller is blocked for 3 s while it creates a ' +
    'topic with many partitions. No live broker may be fenced, and the topic must be created.',
  script: quietScript(19, { controllers: 1 }),
  async play(stage) {
    const created = stage.createTopic('huge', 500)
    await stage.pass(1)
    stage.act({ do: 'pause', node: 'controller', forMs: 3_000 })
    stage.require(
      await stage.within(9_000, 'the creation is answered', created),
      'the topic is created',
    )
    await stage.pass(12_000)
    stage.require(stage.fencings().length === 0, 'no broker is fenced', {
      fenced: stage.fencings(),
    })
  },
}
