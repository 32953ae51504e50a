/** `checkApplication` on services with databases, timers and callers. They mostly wait, so several run at once. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type CheckOptions,
  type CheckResult,
  checkApplication,
} from '../../../packages/npm/index.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { freePort } from '../../support/ports.ts'
import { root } from '../../support/processes.ts'

const ids = ['o1', 'o2', 'o3']
const orders = { records: ids.map((value) => ({ value })) }
const shop = (name: string) => [process.execPath, join(root, 'tests/cluster/check/shop.mjs'), name]
const before = 'rm -rf box rows; mkdir box rows'
const withRows = { before, result: 'ls rows' }

const check = (options: CheckOptions, topics: object = { orders, invoices: {} }) =>
  checkApplication({
    cwd: temporaryFolder(),
    brokersEnv: 'SHOP_KAFKA',
    cluster: { topics: { ...topics } },
    ...options,
  })

function assertFinds(result: CheckResult, ...causes: string[]) {
  const found = [result.verdict, result.findings.map(({ cause }) => cause)]
  assert.equal(found, [causes.length > 0 ? 'failed' : 'passed', causes], JSON.stringify(result))
  return result.findings[0]!
}

test('work that a timer does later is awaited, and the advice names the program at fault', async () => {
  const programs = { orders: shop('fills-box'), relay: shop('deletes-then-sends') }
  const [outbox, inbox, byTimer, marks, stalls, late, relay] = await Promise.all([
    check({ programs, ...withRows, bail: true }),
    check(
      { command: shop('inbox'), ...withRows, replay: 'kill-before:OffsetCommit:1' },
      { orders, failed: {} },
    ),
    check({ command: shop('commits-by-timer'), ...withRows, replay: 'pause:Fetch:1' }, { orders }),
    check({ command: shop('marks-then-sends'), before, bail: true }),
    check({ command: shop('retries-with-next'), replay: 'final-error:Produce:3' }),
    check({ command: shop('retries-late'), replay: 'final-error:Produce:3' }),
    check({ command: shop('relay-ends'), before, replay: 'final-error:Produce:2' }),
  ])
  const { advice } = assertFinds(outbox, 'forgotten-before-send')
  assert.match(advice, process.platform === 'linux' ? /^relay sends/ : /sends/)
  assertFinds(inbox)
  assert.match(String(inbox.coverage), /Not covered:.* failed \(empty without faults\).*--proxy/)
  assertFinds(byTimer, 'early-commit')
  assertFinds(marks, 'skipped-redelivery')
  assert.match(assertFinds(stalls, 'stuck').subject, /^billing never writes .*o3/)
  assertFinds(late)
  assertFinds(relay, 'stuck')
})

async function checkApi(name: string, replay: string, more: CheckOptions = {}) {
  const port = await freePort()
  async function drive(acknowledge: (id: string) => void) {
    for (const id of ids) {
      const response = await fetch(`http://127.0.0.1:${port}/${id}`).catch(() => undefined)
      if (response?.ok) acknowledge(id)
    }
  }
  return check(
    { command: shop(name), env: { PORT: String(port) }, ready: port, drive, replay, ...more },
    { invoices: {} },
  )
}

async function checkWithStore(
  name: string,
  replay: string,
  { isProxied = true, isIgnored = false } = {},
) {
  const rows = new Set()
  const store = name.includes('binary')
    ? createTcpServer((socket) =>
        socket
          .on('error', () => {})
          .on('data', ([table, id]) => {
            if (table === 1) rows.add(`o${id}`)
            socket.end(Buffer.of(0))
          }),
      )
    : createServer(({ url = '' }, response) => {
        if (url !== '/') rows.add(url.slice(-2))
        response.end()
      })
  await once(store.listen(0, '127.0.0.1'), 'listening')
  const { port } = store.address() as AddressInfo
  const env = { STORE_URL: `http://127.0.0.1:${port}`, PRIMARY_URL: `http://127.0.0.1:${port}` }
  const database = { before: () => rows.clear(), result: () => [...rows].join('\n') }
  return check(
    {
      command: shop(name),
      env,

      replay,
      ...database,
      proxy: isProxied ? 'STORE_URL' : [],
      ignoreAddress: isIgnored ? `localhost:${port}` : [],
    },
    { orders },
  ).finally(() => store.close())
}

/** Only Linux shows when the slow program opens its port. */
const besideQuickProgram: CheckOptions = {
  command: undefined,
  programs: { api: [...shop('answers-first'), 'late'], worker: shop('waits') },
  ...(process.platform === 'linux' && { ready: undefined }),
}

test('an error may go to the caller, but acknowledged or committed input must arrive', async () => {
  const [honest, hasty, swallowing, acks, ignoring, careful] = await Promise.all([
    checkApi('returns-errors', 'final-error:Produce:2'),
    checkApi('answers-first', 'kill-before:Produce:1', besideQuickProgram),
    checkWithStore('swallows-errors', 'disconnect:STORE_URL/1:2'),
    check({ command: shop('acks-1'), bail: true }),
    checkWithStore('ignores-status', 'error-response:STORE_URL/1:2'),
    checkWithStore('checks-status', 'error-response:STORE_URL/1:2'),
  ])
  assertFinds(honest)
  assert.match(String(honest.risks?.[0]?.title), 'no idempotence')
  assert.match(
    assertFinds(hasty, 'early-answer').subject,
    /^o\d in invoices, although the service had ack/,
  )
  assert.is(assertFinds(swallowing, 'ignored-error').subject, 'the line of the result: o2')
  assert.is(
    assertFinds(ignoring, 'ignored-error').steps[0],
    'the server responds to its PUT to STORE_URL with 503 Service Unavailable',
  )
  assertFinds(careful)
  assertFinds(acks, 'acks')
  assert.equal(acks.tried, ['kill-leader:Produce:2'], 'acks=1 suggests this fault')
})

test('a request gets faults whatever its bytes are, and a pass needs faults at each connection', async () => {
  const [swallowing, careful, bypassing, unproxied, ignored, idle] = await Promise.all([
    checkWithStore('swallows-binary-errors', 'outage:STORE_URL/1:3'),
    checkWithStore('checks-binary-errors', 'outage:STORE_URL/1:2'),
    checkWithStore('bypasses-proxy', 'kill-before:OffsetCommit:1'),
    checkWithStore('checks-status', 'kill-before:OffsetCommit:1', { isProxied: false }),
    checkWithStore('checks-status', 'kill-before:OffsetCommit:1', {
      isProxied: false,
      isIgnored: true,
    }),
    checkWithStore('bypasses-proxy', 'kill-before:OffsetCommit:1', { isIgnored: true }),
  ])
  assert.match(assertFinds(swallowing, 'ignored-error').steps.join(), 'breaks again at each retry')
  assertFinds(careful)
  assertFinds(ignored)
  assert.match(
    String(idle.reason),
    'its result changes, but the proxy of STORE_URL gets no requests',
  )
  assert.equal([bypassing.verdict, idle.verdict], ['none', 'none'])
  if (process.platform !== 'linux') return
  assert.match(String(bypassing.reason), 'It may bypass the proxy of STORE_URL')
  assert.is(unproxied.verdict, 'none')
  assert.match(
    String(unproxied.reason),
    /Give --proxy STORE_URL\. .* --ignore-address 127.0.0.1:\d+$/,
  )
})

test.run()
