/** How `samsa check` compares an output with that of two runs without faults. */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { compareOutput } from '../../../check/output/compare.ts'
import { expectationsOf } from '../../../check/output/expectations.ts'
import { itemOfRecord, itemsOfResult, RESULT, sourcesIn } from '../../../check/output/items.ts'
import { received } from '../../../runtime/client/records.ts'

/** `key=value`, with `1/` before it for another partition than 0. */
const recordsOf = (topic: string, texts: string[]) =>
  texts.map((text, offset) => {
    const [, partition = 0, key = '', value = ''] = /^(?:(\d)\/)?([^=]*)=(.*)$/.exec(text) ?? []
    const entry = { offset, timestamp: 0, key: key ? Buffer.from(key) : null, headers: [] }
    return itemOfRecord(topic, received(Number(partition), { ...entry, value: Buffer.from(value) }))
  })

type Case = {
  again?: string[]
  input?: string[]
  initial?: string[]
  identity?: string[]
  expect?: 'exactly-once'
  as?: 'records' | 'table' | 'result'
}

/** @returns a function that names the differences of an output */
function learned(first: string[], { again = first, as = 'records', ...given }: Case = {}) {
  const topic = as === 'result' ? RESULT : 'invoices'
  const itemsOf = (texts: string[]) =>
    as === 'result' ? itemsOfResult(texts.join('\n')) : recordsOf(topic, texts)
  const outputOf = (texts: string[] = []) => new Map([[topic, itemsOf(texts)]])
  const input = recordsOf('orders', given.input ?? [])
  const expected = expectationsOf({
    first: outputOf(first),
    second: outputOf(again),
    initial: outputOf(given.initial),
    input,
    sources: sourcesIn(input),
    identity: given.identity ?? [],
    expect: given.expect ?? 'at-least-once',
    isTable: () => as === 'table',
  }).get(topic)!
  return (...found: string[]) => {
    const { lost, doubled, swapped, unexpected } = compareOutput(topic, expected, itemsOf(found))
    const named = {
      lost,
      doubled: doubled.map(([each]) => each!),
      swapped: swapped.flat(),
      unexpected,
    }
    return Object.entries(named)
      .flatMap(([kind, items]) => items.map(({ text }) => `${kind} ${text}`))
      .join(', ')
  }
}

test('records are lost, doubled or swapped; a late duplicate swaps nothing', () => {
  const after = learned(['a=o1', 'b=o2', 'a=o3'])
  assert.is(after('b=o2', 'a=o1', 'a=o3'), '')
  assert.is(after('a=o1', 'a=o3'), 'lost o2')
  assert.is(after('a=o1', 'b=o2', 'a=o3', 'a=o1'), 'doubled o1')
  assert.is(after('a=o3', 'b=o2', 'a=o1'), 'swapped o3, swapped o1')
})

test('ids and times that differ anyway do not count, in JSON and in text', () => {
  const json = (order: string, id: number) => `={"order":"${order}","meta":{"id":${id}}}`
  const after = learned([json('o1', 11), json('o2', 12)], { again: [json('o1', 7), json('o2', 8)] })
  assert.is(after(json('o2', 1), json('o1', 2)), '')
  assert.match(after(json('o2', 1), json('o2', 2)), /^lost .*o1.*, doubled .*o2/)
  const ofText = learned(['=o1 at 10:00:01', '=o2 at 10:00:01'], {
    again: ['=o1 at 10:00:03', '=o2 at 10:00:04'],
  })
  assert.is(ofText('=o2 at 10:01:00'), 'lost o1 at 10:00:01')
})

test('long ids that differ only in their last digit are told apart', () => {
  const [first, second] = ['={"id":1234567890123456789}', '={"id":1234567890123456788}']
  assert.is(learned([first, second])(first, first).split(' ')[0], 'lost')
})

test('a counter that starts again with the application is no loss', () => {
  const after = learned(['=o1 1', '=o2 2', '=o3 3'], { input: ['=o1', '=o2', '=o3'] })
  assert.is(after('=o1 1', '=o2 1', '=o3 2'), '')
  assert.is(after('=o1 1', '=o3 1'), 'lost o2 2')
})

test('a field from the input is never ignored, so another dead letter is no duplicate', () => {
  const after = learned(['=failed o4'], { input: ['=o1', '=o4'] })
  assert.is(after('=failed o4', '=failed o1'), 'unexpected failed o1')
})

test('only records from one input partition have an order', () => {
  const input = ['ada=t1', '1/grace=t2', 'ada=t3']
  const after = learned(['ada=t1 out', 'ada=t2 in', 'ada=t3 out'], { input })
  assert.is(after('ada=t2 in', 'ada=t1 out', 'ada=t3 out'), '')
  assert.is(after('ada=t3 out', 'ada=t2 in', 'ada=t1 out'), 'swapped t3 out, swapped t1 out')
  const racing = learned(['a=o1', 'a=o2'], { again: ['a=o2', 'a=o1'] })
  assert.is(racing('a=o2', 'a=o1'), '')
})

test('in a table, only the last record of a key counts', () => {
  const after = learned(['ada=1', 'ada=2', 'ada=3', 'bob=1'], {
    again: ['ada=3', 'bob=1'],
    as: 'table',
  })
  assert.is(after('ada=2', 'bob=1', 'ada=3'), '')
  assert.is(after('ada=2', 'bob=1'), 'lost 3')
  assert.is(after('ada=5', 'bob=1'), 'doubled 5 instead of 3')
  assert.is(after('ada=3', 'ada=2', 'bob=1'), 'doubled 2')
})

test('a sum tells by its start whether it has missed something or counted it twice', () => {
  const counts = learned(['ada|3', 'grace|2', 'alan|1'], { as: 'result' })
  assert.is(counts('ada|6', 'grace|2', 'alan|1'), 'doubled ada|6 instead of ada|3')
  assert.is(counts('ada|1', 'grace|2', 'alan|1'), 'lost ada|1 instead of ada|3')
  const balance = learned(['ada 70'], { as: 'result', initial: ['ada 100'] })
  assert.is(balance('ada 40'), 'doubled ada 40 instead of ada 70')
  assert.is(balance('ada 100'), 'lost ada 70')
  assert.is(learned(['1200000000'], { as: 'result' })('5'), 'lost 5 instead of 1200000000')
  assert.is(learned(['0.3'], { as: 'result' })(String(0.1 + 0.2)), '')
})

test('sums that may move both ways give no verdict, unless they must be exact', () => {
  const withdrawals = learned(['ada 70'], { as: 'result', input: ['ada=100', 'ada=-30'] })
  assert.is(withdrawals('ada 40'), 'lost ada 70, unexpected ada 40')
  const exact = learned(['ada 70'], { as: 'result', input: ['ada=-30'], expect: 'exactly-once' })
  assert.is(exact('ada 40'), 'doubled ada 40 instead of ada 70')
  assert.match(learned(['ada|50.5|2'], { as: 'result' })('ada|34|3'), 'unexpected')
})

test('row numbers and times of a result may change', () => {
  const after = learned(['1|o1|2026-12-31 10:00:00', '2|o2|2026-12-31 10:00:00'], { as: 'result' })
  assert.is(after('1|o1|2026-12-31 10:01:00', '3|o2|2026-12-31 10:01:02'), '')
  assert.match(
    after('1|o1|2026-12-31 10:01:00', '2|o1|2026-12-31 10:01:00', '3|o2|2026-12-31 10:01:02'),
    /^doubled 1\|o1/,
  )
})

test('runs that cannot be compared are rejected with advice', () => {
  const rejected = (first: string[], given: Case, why: RegExp) =>
    assert.throws(() => learned(first, given), why)
  rejected(
    ['=o1'],
    { again: ['=o1', '=o1'] },
    /the first has 1 entries, and the second 2.*--before/,
  )
  rejected(['=x1', '=x2'], { again: ['=y1', '=y2'] }, /no field both tells.*--identity/)
  rejected(['=paid x1', '=paid x2'], { again: ['=paid y1', '=paid y2'] }, /no field both tells/)
  rejected(
    ['ada 30', 'bob 5'],
    { again: ['ada 60', 'bob 10'], as: 'result' },
    /has grown.*--before/,
  )
  rejected(['a={"id":1}'], { identity: ['ids'] }, /--identity ids: .* it has key, value\.id/)
})

test('with --identity, other fields never count', () => {
  const after = learned(['a={"id":1,"n":1}', 'a={"id":2,"n":2}'], { identity: ['id'] })
  assert.is(after('b={"id":1,"n":7}', 'c={"id":2}'), '')
})

test('whatever an application repeats after restarts, nothing is lost or swapped', async () => {
  const keys = fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 2, maxLength: 8 })
  const property = fc.property(keys, fc.nat(), fc.nat(), (all, stop, back) => {
    const input = all.map((key, index) => `${key}=o${index}`)
    const run = (some: string[]) => some.map((order, index) => `${order} number${index}`)
    const killedAt = stop % all.length
    const found = [...run(input.slice(0, killedAt)), ...run(input.slice(back % (killedAt + 1)))]
    assert.not.match(learned(run(input), { input })(...found), /lost|swapped|unexpected/)
  })
  await fc.assert(property, { seed: 1, numRuns: 300 })
})

test.run()
