import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'N1, N7: a process asks to be registered, and is killed. Its request reaches a controller that ' +
    'has just become active, and has no heartbeat of the running successor yet. The controller ' +
    'hears the successor fetch metadata, so it must not give its id away.',
  script: quietScript(475, { controllers: 1, nats: { maxPayload: 1_048_576 } }),
  async play(harness) {
    const { until, stop, start } = restarts(harness)
    const [broker, controller] = [harness.node(1), harness.node(4)]
    const held: (() => void)[] = []
    await stop(1)
    harness.intercept(
      ({ what, deliver }) => what === 'BrokerRegistration' && held.push(deliver) > 0,
    )
    start(1)
    await until('broker 1 asks to be registered', () => held.length > 0)
    harness.cutPower(broker, 'kept')
    harness.intercept(() => false)
    start(1)
    await until('its successor is unfenced', () => harness.isUnfenced(broker))
    harness.intercept(({ what }) => what === 'BrokerHeartbeat')
    harness.cutPower(controller, 'kept')
    start(4)
    await until('the controller is active', () => controller.parts?.controller?.isActive() === true)
    await harness.pass(2_000)
    held[0]!()
    await harness.pass(300)
    harness.require(harness.isUnfenced(broker), 'the successor stays unfenced')
    harness.intercept(() => false)
  },
}
