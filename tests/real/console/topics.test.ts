import { readFileSync } from 'node:fs'
import { logLevel } from 'kafkajs'
import type { Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { openClient } from '../../../runtime/client/client.ts'
import { commitOffsets } from '../../../runtime/client/committed.ts'
import { createTopics } from '../../../runtime/client/topics.ts'
import { assertAccessible, type Browser, closeAll, openBrowser } from '../../support/browser.ts'
import { HANG_MS, until } from '../../support/hang.ts'
import { Kafka } from '../../support/patient/kafkajs.ts'
import { skipUnless } from '../../support/peers.ts'

const SCRIPT = '<script>alert(1)</script>'
const LONG = '9007199254740993'

const id = { name: 'id', type: 'long' }
const invoice = (...fields: object[]) => ({ type: 'record', name: 'Invoice', fields })
const schemas = {
  'invoices-value': [invoice(id), invoice({ name: 'payer', type: 'string', default: SCRIPT })],
  'events-value':
    'syntax = "proto3"; message Created { string name = 1; } message Cancelled { string reason = 1; }',
}

let cluster: Cluster
let browser: Browser

test.before(async () => {
  ;[cluster, browser] = await Promise.all([
    startCluster({ brokers: 1, console: true, schemas }),
    openBrowser(),
  ])
})
test.after.each(() => browser.closePages())
test.after(() => closeAll(browser, cluster))

const open = (path: string) => browser.open(`${cluster.consoleUrl}/#/topics${path}`)
const press = (page: Page, name: string) =>
  page.getByRole('button', { name, exact: true }).press('Enter')
const row = (page: Page, hasText: string | RegExp) => page.locator('tbody tr').filter({ hasText })
const fill = (page: Page, label: string, text: string) =>
  page.getByRole('dialog').getByLabel(label, { exact: true }).fill(text)

test('records show their transactions as they end, and are searched and sent again', async () => {
  await cluster.createTopic('orders', { partitions: 1 })
  await cluster.createTopic('retries', { partitions: 1 })
  const headers = { [SCRIPT]: Buffer.of(0, 255) }
  await cluster.produce('orders', [
    { key: 'neighbour', value: '{"id":9007199254740992}' },
    { key: SCRIPT, value: `{"id":${LONG},"n":1}`, headers },
  ])
  const producer = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING }).producer({
    transactionalId: 'shop',
    transactionTimeout: 600_000,
    retry: { initialRetryTime: 20, retries: 15 },
  })
  await producer.connect()
  async function begin(key: string) {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'orders', messages: [{ key, value: null }] })
    return transaction
  }
  await (await begin('first')).abort()
  const second = await begin('second')

  const page = await open('/orders')
  await row(page, /aborted.*first.*tombstone/).waitFor()
  await row(page, /open.*second/).waitFor()
  await row(page, SCRIPT).press('Enter')
  await page.getByRole('figure', { name: 'Value' }).getByText(LONG).waitFor()
  await assertAccessible(page)
  await second.commit()
  await producer.disconnect()
  await row(page, /committed.*second/).waitFor()
  await page.getByLabel('Show markers').press('Space')
  await page.getByLabel('Hide aborted').press('Space')
  await row(page, 'abort marker').waitFor()
  await row(page, 'first').waitFor({ state: 'detached' })

  await press(page, 'Add a filter')
  await page.getByLabel('JSON path').fill('.id')
  await page.getByLabel('Operator').selectOption('is')
  await page.getByLabel('Compared with').fill(LONG)
  await page.keyboard.press('Enter')
  await page.getByText('1 record from 6 of 6 offsets').waitFor()
  await page.reload()
  await page.getByText(`Value id is ${LONG}`).waitFor()
  await page.getByText('1 record from 6 of 6 offsets').waitFor()

  await press(page, 'Send again')
  await fill(page, 'Topic', 'retries')
  const value = page.getByRole('textbox', { name: 'Value', exact: true })
  await value.fill((await value.inputValue()).replace('"n":1', '"n":2'))
  await assertAccessible(page)
  await press(page, 'Send')
  await page.getByText('The record is in retries').waitFor()
  const [copy] = await cluster.records('retries')
  assert.equal(
    [String(copy?.key), copy?.text(), copy?.headers],
    [SCRIPT, `{"id":${LONG},"n":2}`, headers],
  )
})

test("users' text shows its spaces and its hidden characters, on every page", async () => {
  const odd = 'a  b\u202ecba\n '
  const shown = 'a  b\\u202ecba\\n '
  await cluster.createTopic('odd', { partitions: 1 })
  await cluster.produce('odd', [{ key: odd, value: '{"a":"x\u202ey"}', headers: { [odd]: odd } }])
  const client = openClient({ bootstrapServers: cluster.brokers, clientId: odd })
  await commitOffsets(client, { group: odd }, new Map([['odd', new Map([[0, 0]])]]))
  client.close()
  const page = await open('/odd?record=0-0')
  async function assertShown(times: number) {
    const textOf = () => page.locator('main').innerText()
    await until(async () => (await textOf()).split(shown).length > times, `${page.url()} shows it`)
    assert.not.match(await textOf(), '\u202e')
  }
  await assertShown(3)
  assert.is(await page.locator('tbody .user-space').count(), 1, 'only the key ends in a space')
  const value = await page.getByRole('figure', { name: 'Value' }).innerText()
  assert.is(value, '{\n  "a": "x\\u202ey"\n}')
  await press(page, 'Send again')
  const notes = page.getByRole('dialog').getByText('With its hidden characters')
  await until(async () => (await notes.count()) === 4, 'key, value, header and its name are marked')
  await assertAccessible(page)
  await press(page, 'Send')
  await page.getByText('The record is in odd').waitFor()
  const [first, again] = await cluster.records('odd')
  assert.equal(
    [again?.key, again?.value, again?.headers],
    [first?.key, first?.value, first?.headers],
  )
  await page.getByLabel('Topic', { exact: true }).fill(`${'a'.repeat(400)}\u2066b`)
  await notes.getByText('a\\u2066b').waitFor()
  for (const path of ['topics/odd/groups', `groups/${encodeURIComponent(odd)}`, 'requests']) {
    await page.goto(`${cluster.consoleUrl}/#/${path}`)
    await page.reload()
    await assertShown(1)
  }
})

test('a topic remembers its decoder and columns; a record is copied and sent again; all are deleted', async () => {
  await cluster.createTopic('typed', { partitions: 1 })
  const headers = { b: ['1', '4'], 2: '2', a: '3', 1: '5' }
  const headerOrder = ['b', '2', 'a', 'b', '1']
  const value = `{"user":{"id":${LONG}}}`
  const key = Buffer.from('7000000000000001', 'hex')
  await cluster.produce('typed', [
    { key, value, headers, headerOrder },
    { key: 'abc', value: '' },
  ])
  const page = await open('/typed')
  await page.getByLabel('Decoder of keys').selectOption('Long')
  await press(page, 'Add a column')
  await page.locator('#topics-paths option[value="user.id"]').waitFor({ state: 'attached' })
  await page.keyboard.type('$.user.id')
  await page.keyboard.press('Enter')
  await page.goto(`${cluster.consoleUrl}/#/topics/typed`)
  await page.reload()
  await page.getByRole('cell', { name: LONG, exact: true }).waitFor()
  assert.match(page.url(), 'keyDecoder=long')
  await row(page, /not Long.*abc/).waitFor()
  await row(page, '8070450532247928833').press('Enter')

  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  async function copied(what: string) {
    await press(page, `Copy ${what}`)
    await page.getByLabel(`Copied ${what}`).waitFor()
    return page.evaluate<string>('clipboard.readText()')
  }
  await page.evaluate('void (window.clipboard = navigator.clipboard)')
  assert.is(await copied('the key'), '8070450532247928833')
  // Without HTTPS, a page has no such object.
  await page.evaluate('delete Navigator.prototype.clipboard')
  const line = JSON.parse(await copied('the record as JSON'))
  assert.equal([line.value, line.headerOrder], [value, headerOrder])
  await assertAccessible(page)

  await press(page, 'Send again')
  await fill(page, 'Key', '8070450532247928835')
  await press(page, 'Send')
  await page.getByText('The record is in typed').waitFor()
  const copy = (await cluster.records('typed')).at(-1)
  assert.equal([copy?.key?.toString('hex'), copy?.headerOrder], ['7000000000000003', headerOrder])
  await page.keyboard.press('Escape')

  await press(page, 'Empty…')
  await fill(page, 'Type the name of the topic', 'typed')
  await page.keyboard.press('Enter')
  await page.getByText('This topic has no records').waitFor()
})

test('a topic is created, filled from a file, paged, exported, configured and deleted', async () => {
  const page = await open('')
  await press(page, 'Create a topic')
  await fill(page, 'Name', 'imported')
  await fill(page, 'Partitions', '1')
  await page.keyboard.press('Enter')
  await page.getByText('This topic has no records').waitFor()

  const lines = Array.from({ length: 1_100 }, (_, n) => `{"key":"k${n}","value":{"id":${LONG}}}`)
  async function importLines(all: string[]) {
    const buffer = Buffer.from(`\ufeff${all.join('\r\n')}`, 'utf16le')
    await page.getByLabel('File').setInputFiles({ name: 'a.json', mimeType: 'text/plain', buffer })
    await press(page, 'Check and import')
  }
  await press(page, 'Import…')
  await importLines([...lines, '{"key":"no value"}'])
  await page.getByText('Nothing was written: line 1101: value is missing').waitFor()
  await importLines([...lines, `{"value":"tomorrow","timestamp":${Date.now() + 86_400_000}}`])
  await page.getByText(/Nothing was written: line 1101: .*timestamp/).waitFor()
  assert.is((await cluster.records('imported')).length, 0)
  await importLines(lines)
  await page.getByText('Imported 1,100 records.').waitFor()
  await page.keyboard.press('Escape')
  await row(page, 'k1099').waitFor()

  await press(page, 'Pause')
  await page.reload()
  await page.getByText('100 records from 100 of 1,100 offsets').waitFor()
  await cluster.produce('imported', [{ key: 'late', value: Buffer.of(0, 255) }])
  // The next slice gets no response, so the search runs until it is cancelled.
  await page.route('**/api/searchRecords', () => {})
  await Promise.all([
    page.waitForRequest('**/api/searchRecords'),
    press(page, 'Load older records'),
  ])
  await press(page, 'Cancel')
  await page.unrouteAll()
  await press(page, 'Continue')
  await page.getByText('200 records from 200 of 1,100 offsets').waitFor()
  await press(page, 'Resume')
  await row(page, /late.*00 ff/).waitFor()

  await press(page, 'Export')
  await fill(page, 'Only the newest records', '2')
  const [saved] = await Promise.all([page.waitForEvent('download'), page.keyboard.press('Enter')])
  const file = readFileSync(await saved.path(), 'utf8')
  assert.match(file, /^.*"k1099","value":"\{\\"id\\":9007199254740993}.*\n.*"AP8=".*\n$/)
  await page.keyboard.press('Escape')

  await page.getByRole('link', { name: 'Configuration' }).press('Enter')
  await row(page, /^retention\.ms/).press('Enter')
  await fill(page, 'Value', '86400000')
  await page.keyboard.press('Enter')
  await page.locator('tbody tr').first().getByText('24 h').waitFor()
  await page.getByRole('link', { name: 'Partitions' }).press('Enter')
  await page.getByRole('link', { name: 'Broker 1 leads' }).waitFor()
  await assertAccessible(page)

  await press(page, 'Delete…')
  await fill(page, 'Type the name of the topic', 'imported')
  await page.keyboard.press('Enter')
  await page.getByRole('link', { name: 'orders' }).waitFor()
  await row(page, 'imported').waitFor({ state: 'detached' })
})

test('JSON is encoded by a subject and shown decoded, and leads to the changes of its schema', async () => {
  await cluster.createTopic('invoices', { partitions: 1 })
  const page = await open('/invoices')
  await press(page, 'Produce…')
  await page.getByLabel('Form of value').selectOption('By schema')
  await fill(page, 'Value', '{"payer":1}')
  await press(page, 'Send')
  await page
    .getByRole('alert')
    .getByText(/value cannot be encoded by invoices-value.*payer/)
    .waitFor()
  await fill(page, 'Value', '{"payer":"Ada"}')
  await press(page, 'Send')
  await page.getByRole('link', { name: 'partition 0, offset 0' }).press('Enter')
  await row(page, /v2 · id 2.*"payer":"Ada"/).waitFor()

  await press(page, 'Send again')
  await fill(page, 'Value', '{"payer":"Grace"}')
  await press(page, 'Send')
  await row(page, /v2 · id 2.*"payer":"Grace"/).waitFor()
  await assertAccessible(page)
  await page.keyboard.press('Escape')

  await page.getByRole('link', { name: 'invoices-value, version 2' }).press('Enter')
  await page.locator('ins').getByText(SCRIPT).waitFor()
  await page.getByText('Backward compatible', { exact: true }).waitFor()
  await page.getByText('Not forward compatible').waitFor()
  await assertAccessible(page)
  await page.getByRole('link', { name: '‹ Schemas' }).press('Enter')
  await row(page, /invoices-value.*Avro.*BACKWARD/).waitFor()
})

test('a record is sent again once, as its own message, and into its own partition', async () => {
  await cluster.createTopic('events', { partitions: 3 })
  const cancelled = { subject: 'events-value', message: 'Cancelled', partition: 2 }
  await cluster.produce('events', [{ key: 'a', value: { reason: 'late' } }], cancelled)
  const page = await open('/events')
  await page.setViewportSize({ width: 1_280, height: 800 })
  await row(page, 'late').press('Enter')
  await page.getByRole('button', { name: 'Send again' }).waitFor()
  const column = await page.getByRole('columnheader', { name: 'Value' }).boundingBox()
  assert.ok(column!.width > 150, `the values have ${column!.width} pixels`)

  await press(page, 'Send again')
  await fill(page, 'Value', '{"reason":"lost"}')
  await page.getByRole('button', { name: 'Send', exact: true }).dblclick({ delay: 150 })
  await page.getByText('The record is in events').waitFor()
  assert.equal(
    (await cluster.records('events')).map(({ partition, decoded }) => [partition, decoded?.value]),
    ['late', 'lost'].map((reason) => [
      2,
      { schema: { id: 3, type: 'PROTOBUF', message: 'Cancelled' }, json: { reason } },
    ]),
  )
})

test('a list follows a topic that is created again, and its dialog names the readers', async () => {
  await cluster.createTopic('reruns', { partitions: 1 })
  await cluster.produce('reruns', [{ value: 'first run' }, { value: 'first run' }])
  const page = await open('/reruns')
  await row(page, 'first run').first().waitFor()
  await cluster.deleteTopic('reruns')
  await cluster.createTopic('reruns', { partitions: 1 })
  await cluster.produce('reruns', [{ value: 'second run' }])
  await row(page, 'second run').waitFor()
  assert.is(await row(page, 'first run').count(), 0)

  const client = openClient({ bootstrapServers: cluster.bootstrapServers })
  await commitOffsets(
    client,
    { group: 'mailer' },
    new Map([['reruns', new Map([[0, 1]])]]),
  ).finally(client.close)
  await press(page, 'Delete…')
  await page.getByText('It is read by 1 group: mailer.').waitFor()
})

test('the records of a finding are marked and in view, also among thousands', async () => {
  await cluster.createTopic('bills', { partitions: 2 })
  const bills = Array.from({ length: 3_000 }, (_, n) => ({ value: `bill ${n}.`, partition: n % 2 }))
  await cluster.produce('bills', bills)
  const page = await open('/bills/records?duplicated=0:700,1:20,0:x,,1:99999')
  const isInView = (text: string) =>
    row(page, text).evaluateAll((rows) =>
      rows.some((each) => {
        const { x, y, height } = each.getBoundingClientRect()
        return each.contains(each.ownerDocument.elementFromPoint(x + 20, y + height / 2))
      }),
    )
  await page.getByText('The marked records are copies').waitFor()
  await page.getByText('Partition 1, offset 99999 is not in this list.').waitFor()
  await until(() => isInView('bill 1400.'), 'the first copy is in view')
  assert.is(await row(page, 'duplicated').count(), 1)
  await row(page, /duplicated.*bill 1400\./).waitFor()
  await assertAccessible(page)
  await press(page, 'Partition 1, offset 20')
  await until(() => isInView('bill 41.'), 'the second copy is in view')
  await row(page, /duplicated.*bill 41\./).waitFor()

  const malformed = await open('/bills/records?lost=1&stuck=-1:2&reordered=%3Cb%3E:1')
  await malformed.getByText('New records appear as they arrive.').waitFor()
  assert.is(await malformed.getByText('The marked record').count(), 0)
})

test('the list of 1,000 topics renders only the visible ones, and is filtered', async () => {
  const client = openClient({ bootstrapServers: cluster.brokers, requestTimeoutMs: HANG_MS })
  const names = Array.from({ length: 1_000 }, (_, n) => `many-${n}`)
  await createTopics(
    client,
    names.map((topic) => ({ topic, partitions: 1 })),
  )
  client.close()
  await cluster.produce('many-999', [{ value: 'a' }])
  const page = await open('')
  await row(page, 'many-0').waitFor()
  assert.ok((await page.locator('tbody tr').count()) < 50)
  await page.getByLabel('Filter topics').fill('y-999')
  await page.getByText(/^1 of 1,00\d topics$/).waitFor()
  await row(page, /many-999.*in sync.*\d\d B/).waitFor()
  await assertAccessible(page)
})

if (skipUnless('chromium')) test.run()
