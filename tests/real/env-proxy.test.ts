/** Behind a company's proxy, people set `NODE_USE_ENV_PROXY`. */
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../packages/npm/index.ts'
import { samsaArgs } from '../support/launch/samsa.ts'
import { run } from '../support/processes.ts'
import { failureOf } from '../support/rejects.ts'

const test = suite('a proxy in the environment')

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1').unref()
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

async function behindProxy(...args: string[]): Promise<string[]> {
  const proxy = await serve((_, response) => response.writeHead(502).end())
  const env = { NODE_USE_ENV_PROXY: '1', http_proxy: proxy, no_proxy: '', NO_PROXY: '' }
  return run(process.execPath, args, { env })
}

const listSchemas = (...options: string[]) =>
  behindProxy(...samsaArgs, 'schemas', 'list', ...options)

test('a registry on this machine is reached directly', async () => {
  await using cluster = await startCluster({ brokers: 1, schemas: { 'orders-value': '"int"' } })
  assert.match(String(await listSchemas('-b', cluster.bootstrapServers)), 'orders-value')
  const url = cluster.schemaRegistryUrl ?? ''
  assert.match(String(await listSchemas('--schema-registry', url)), 'orders-value')
})

test('another registry is left to the proxy, and a failure names the proxy', async () => {
  const failure = await failureOf(listSchemas('--schema-registry', 'http://registry.invalid'))
  assert.match(failure, /status 502.*http_proxy, unless NO_PROXY names registry.invalid/)
})

test('--ready and the keys of an identity provider bypass the proxy', async () => {
  const asked: unknown[] = []
  const url = await serve((request, response) => {
    asked.push(request.url)
    if (request.url === '/moved') response.writeHead(302, { location: '/keys' })
    response.end('{"keys":[]}')
  })
  const program = `
    import { readyProbe } from './check/system/ready.ts'
    import { providerKeys } from './runtime/node/security/provider-keys.ts'
    console.log(String(await readyProbe('${url}/ready')()))
    const ports = { clock: { monotonic: () => 0 }, log: { warn: console.log } }
    await providerKeys({ url: new URL('${url}/moved') }, ports)`
  assert.equal(await behindProxy('--import=tsx/esm', '--input-type=module', '-e', program), [
    'true',
  ])
  assert.equal(asked, ['/ready', '/moved', '/keys'])
})

test.run()
