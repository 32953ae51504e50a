/** A broker checks a change of its own configuration against its file, which the controller lacks. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  alterThrough,
  type ConfigForwarder,
} from '../../../../actors/apis/common/forwarded-configs.ts'
import { layeredConfig } from '../../../../actors/config/layered-config.ts'
import { configOperations } from '../../../../actors/config/types.ts'

const BROKER = 4
/** Enough for one cleaner thread. */
const file = new Map([['log.cleaner.dedupe.buffer.size', '2097152']])

async function set(name: string, value: string, clusterDefaults?: Map<string, string>) {
  const config = layeredConfig(file, () => ({ clusterDefaults, broker: undefined }))
  const configs = [{ name, value, configOperation: configOperations.set }]
  const { responses } = await alterThrough(
    { resources: [{ resourceType: BROKER, resourceName: '1', configs }] },
    { nodeId: 1, config } as Partial<ConfigForwarder> as ConfigForwarder,
    async () => ({ throttleTimeMs: 0, responses: [] }),
  )
  return responses[0]?.errorMessage ?? 'forwarded'
}

test("a value that contradicts the broker's file is refused", async () => {
  assert.match(await set('log.cleaner.threads', '2'), 'each cleaner thread needs over 1 MB')
  assert.is(await set('log.cleaner.threads', '1'), 'forwarded')
})

test('a default of the cluster that contradicts the file blocks no other change', async () => {
  const defaults = new Map([['log.cleaner.threads', '2']])
  assert.is(await set('leader.replication.throttled.rate', '1000', defaults), 'forwarded')
})

test.run()
