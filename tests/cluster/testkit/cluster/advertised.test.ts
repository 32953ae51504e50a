/**
 * Every API that ApiVersions advertises is answered in every version, for an empty request and for
 * random ones. No request that can be decoded may end with a closed connection.
 */

import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../../packages/npm/index.ts'
import { ApiVersions } from '../../../../transport/messages/18-api-versions.ts'
import { apisByKey } from '../../../../transport/messages/all.ts'
import type { Api, Request } from '../../../../transport/protocol/api.ts'
import { nodeOf, type StructNode } from '../../../../transport/protocol/schema.ts'
import { errorMessage } from '../../../../util/error-message.ts'
import { whole } from '../../../support/differential/peer.ts'
import { dialRaw } from '../../../support/raw.ts'
import { messages } from '../../../unit/transport/protocol/arbitrary.ts'

const test = suite('advertised APIs')
const seed = Number(process.env['SEED'] ?? 1)

let cluster: Cluster
let advertised: { api: Api; version: number }[]
test.before(async () => {
  cluster = await startCluster({ brokers: 1 })
  const client = await dialRaw(cluster.bootstrapServers)
  const { apiKeys } = await client.send(ApiVersions, 0, emptyRequest(ApiVersions, 0))
  client.socket.destroy()
  advertised = apiKeys.flatMap(({ apiKey, minVersion, maxVersion }) => {
    const api = apisByKey.get(apiKey)
    assert.ok(api, `api ${apiKey} is declared`)
    // As in Kafka, Produce is advertised from version 0 for old clients, but answered only from
    // version 3.
    const lowest = Math.max(minVersion, api.versions[0])
    return Array.from({ length: maxVersion - lowest + 1 }, (_, i) => ({ api, version: lowest + i }))
  })
})
test.after(() => cluster.close())

const emptyRequest = <A extends Api>(api: A, version: number) =>
  whole(nodeOf(api.request.struct), {}, version) as Request<A>

/** @returns the failure, or undefined if a valid response came */
async function ask(api: Api, version: number, request: Request<Api>): Promise<string | undefined> {
  const client = await dialRaw(cluster.bootstrapServers)
  try {
    await client.send(api, version, request)
    return undefined
  } catch (why) {
    return `${api.name} v${version}: ${errorMessage(why)}`
  } finally {
    client.socket.destroy()
  }
}

test('an empty request is answered in every version', async () => {
  const failures: string[] = []
  for (const { api, version } of advertised) {
    const request = { ...emptyRequest(api, version), ...(api.key === 0 && { acks: -1 }) }
    const failure = await ask(api, version, request)
    if (failure !== undefined) failures.push(failure)
  }
  assert.equal(failures, [])
})

test(`random requests are answered (SEED=${seed})`, async () => {
  const failures: string[] = []
  for (const { api, version } of advertised) {
    const struct = nodeOf(api.request.struct) as StructNode
    for (const message of await fc.sample(messages(struct, version), { numRuns: 3, seed })) {
      const failure = await ask(api, version, { ...message, ...bounds[api.name] } as Request<Api>)
      if (failure !== undefined) failures.push(failure)
    }
  }
  assert.equal(failures, [])
})

/** Without these values, a request would get no response, or a late one. */
const bounds: Record<string, object> = {
  Produce: { acks: -1, timeoutMs: 100 },
  Fetch: { maxWaitMs: 10 },
  JoinGroup: { rebalanceTimeoutMs: 100, sessionTimeoutMs: 6_000 },
}

test.run()
