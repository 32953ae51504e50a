/** `checkApplication` with shapes of applications that could mislead it. Most of the time is waiting. */
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type CheckOptions, checkApplication } from '../../../packages/npm/index.ts'
import { root } from '../../support/processes.ts'
import { rejects } from '../../support/rejects.ts'
import { repeats } from '../../support/run.ts'

const service = join(root, 'tests/cluster/check/service.mjs')
const recordsOf = (...values: string[]) => values.map((value) => ({ key: 'ada', value }))
const orders = { records: recordsOf('o1', 'o2', 'o3') }

const check = (habits: string[], options: Partial<CheckOptions>, topics = {}) =>
  checkApplication({
    command: [process.execPath, service, ...habits],
    cluster: { topics: { orders, invoices: {}, failed: {}, ...topics } },
    ...options,
  })

async function assertPasses(...[habits, options, topics]: Parameters<typeof check>) {
  const result = await check(habits, options, topics)
  assert.equal([result.verdict, result.tried], ['passed', [options.replay]], JSON.stringify(result))
  return result
}

test('a service is not accused of what it has not lost', async () => {
  const old = { records: orders.records.map((each) => ({ ...each, timestamp: 1_000 })) }
  const [deadLetters] = await Promise.all([
    assertPasses(['dead-letters'], { replay: 'final-error:Produce:1' }),
    assertPasses(['has-child', 'never-retries'], { replay: 'error:Produce:2' }),
    assertPasses(['commits-first', 'retries-slowly'], { replay: 'error:Produce:3' }),
    assertPasses(['latest', 'joins-late'], { replay: 'kill-before:Produce:2' }),
    assertPasses([], { replay: 'kill-before:Produce:1' }, { orders: old }),
    assertPasses(
      ['starts-slowly', 'refunds'],
      { replay: 'kill-before:Produce:2' },
      {
        orders: { replicas: [[1, 2]], records: recordsOf('o1') },
        refunds: { replicas: [[1, 2]], records: recordsOf('r1') },
      },
    ),
  ])
  assert.match(deadLetters.notes.join(), 'records go to failed instead')
})

test('a bug is not hidden by the name of a topic, a slow retry, the latest offset or a log', async () => {
  const [lost, doubled, skipped, logged] = await Promise.all([
    check(['commits-first'], { replay: 'kill-before:Produce:2' }, { 'prices-changelog': {} }),
    check(['job', 'retries-slowly'], { replay: 'lost-answer:Produce:1', expect: 'exactly-once' }),
    check(['latest', 'new-group'], { replay: 'kill-before:Produce:2' }),
    check(['logs'], { replay: 'final-error:Produce:2' }),
  ])
  assert.equal(lost.findings, [
    {
      kind: 'lost',
      cause: 'early-commit',
      subject: 'the record with the key ada in invoices: o2',
      steps: [
        'billing commits offset 2 of orders-0',
        'billing is killed before its write to invoices reaches the broker',
        'billing starts again at offset 2 of orders-0',
      ],
      advice: lost.findings[0]?.advice,
      replay: 'kill-before:Produce:2',
      records: [{ topic: 'orders', partition: 0, offset: 1 }],
    },
  ])
  assert.is(doubled.findings[0]?.cause, 'no-idempotence')
  assert.is(skipped.findings[0]?.cause, 'skips-after-restart')
  assert.is(logged.findings[0]?.cause, 'ignored-error')
})

test('a new group that starts at the latest offset skips input, unless it has committed before', async () => {
  const replay = 'kill-new-group:Fetch:1'
  const [{ findings }] = await Promise.all([
    check(['latest'], { replay }),
    assertPasses([], { replay }),
    assertPasses(['latest'], { replay }, { orders: { ...orders, groups: { billing: { 0: 0 } } } }),
  ])
  assert.equal([findings[0]?.kind, findings[0]?.cause], ['lost', 'starts-at-latest'])
})

test('a topic of the application is compared even if its name starts with __', async () => {
  const options = { replay: 'kill-before:Produce:2' }
  const { findings } = await check(['commits-first', 'underscores'], options, { __invoices: {} })
  assert.is(findings[0]?.subject, 'the record with the key ada in __invoices: o2')
})

test('a run that shows nothing is never a pass', async () => {
  const cases: [string[], Partial<CheckOptions>, RegExp, object?][] = [
    [['idle'], {}, /writes nothing.*--result/],
    [['ends-at-once'], {}, /ends before it has read or written a record/],
    [[], {}, /asks for orders, and gets no input.*--setup/, { orders: {} }],
    [[], { result: () => 'always the same' }, /does not change what --result prints/],
    [[], { before: 'echo no database >&2; exit 3' }, /--before exits with code 3.*\nno database/],
    [
      [],
      { env: { SOCKET: `samsa-${process.pid}` }, replay: 'zombie:Produce:1' },
      /no fault was tried: a second instance/,
    ],
    [[], { time: '1ms' }, /no fault was tried: the time was over/],
  ]
  await Promise.all(
    cases.map(async ([habits, options, why, topics]) => {
      const { verdict, reason = '' } = await check(habits, options, topics)
      assert.is(verdict, 'none', String(why))
      assert.match(reason, why)
    }),
  )
})

test('a daemon that --before has started does not hold the search up', async () => {
  const { reason } = await check(['crashes'], { before: 'setsid sleep 20 &' })
  assert.match(String(reason), /service\.mjs exits with code 1/)
})

test('wrong options are rejected', async () => {
  await rejects(checkApplication({ command: [] }), /name a program/)
  await rejects(check([], { replay: 'kill-befor:Produce:1' }), /did you mean kill-before/)
  await rejects(check([], { cluster: { dataDir: 'data' } }), /deletes all topics/)
})

// It waits 35 s for the service.
if (repeats) {
  test('a service that hangs after an error is stuck, with a diagnosis', async () => {
    const [finding] = (await check(['hangs', 'never-retries'], { replay: 'error:Produce:2' }))
      .findings
    assert.is(finding?.kind, 'stuck')
    assert.match(String(finding?.steps), /group billing has/)
  })
}

test.run()
