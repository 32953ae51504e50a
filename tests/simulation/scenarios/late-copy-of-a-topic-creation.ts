import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'M9: a forwarded CreateTopics reaches the controller again after the client has its answer. ' +
    'The copy must not replace the topic with a new one.',
  script: quietScript(96, { controllers: 1 }),
  async play(harness) {
    const copies: (() => void)[] = []
    harness.intercept(({ what, deliver }) => {
      if (what === 'Envelope') copies.push(deliver)
      return false
    })
    const created = await harness.within(9_000, 'it is answered', harness.createTopic('daily', 1))
    harness.require(created && copies.length > 0, 'a forwarded request creates the topic')
    const idNow = () => harness.cluster.newestImage()?.topicByName('daily')?.id
    const id = idNow()
    harness.scheduler.onStep(() => harness.require(idNow() === id, 'M9: the topic keeps its id'))
    for (const deliver of copies) deliver()
    await harness.pass(1_000)
  },
}
