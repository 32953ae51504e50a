import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'M6, KIP-631: a broker stops responding, and then another controller becomes active. The new ' +
    'controller has never heard from this broker, and must fence it all the same when its session ' +
    'expires.',
  script: quietScript(43, { controllers: 3 }),
  async play(stage) {
    const broker = stage.node('leader of first-0')
    const controller = stage.node('controller')
    stage.act({ do: 'isolate', node: broker.id, forMs: 20_000 })
    stage.act({ do: 'kill', node: controller.id, forMs: 40_000 })
    await stage.until('scenario', 'another controller leads', 10_000, () => stage.ledEpoch() > 1)
    await stage.until('M6', 'the silent broker is fenced', 16_000, () => !stage.isUnfenced(broker))
    await stage.within(35_000, 'its partition accepts records', stage.send(['after']))
  },
}
