/** A node changes the defaults of all brokers at a controller that may be Kafka's. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { alterBrokerDefaults } from '../../../../runtime/node/broker-defaults.ts'
import { type ErrorName, errorCodes } from '../../../../transport/protocol/errors.ts'
import { rejects } from '../../../support/rejects.ts'

const DENIED = 'CLUSTER_AUTHORIZATION_FAILED'

async function requestsTo(errors: { forward: ErrorName; call: ErrorName }): Promise<string[]> {
  const asked: string[] = []
  const respond = (how: keyof typeof errors) => async () => {
    asked.push(how)
    return { responses: [{ errorCode: errorCodes[errors[how]], errorMessage: null }] }
  }
  const controller = { mayReachKafka: true, forward: respond('forward'), call: respond('call') }
  const host = { nodeId: 1, config: { int: () => 1_000 }, controller }
  await alterBrokerDefaults(host as never, new Map([['log.retention.ms', '1']]))
  return asked
}

test('a controller that knows the principals of nodes gets one request', async () => {
  assert.equal(await requestsTo({ forward: 'NONE', call: DENIED }), ['forward'])
})

test("another one is asked again as the connection's user", async () => {
  assert.equal(await requestsTo({ forward: DENIED, call: 'NONE' }), ['forward', 'call'])
  await rejects(requestsTo({ forward: DENIED, call: DENIED }), /the controller rejected/)
})

test.run()
