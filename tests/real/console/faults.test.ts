import { logLevel, Partitioners } from 'kafkajs'
import type { Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { assertAccessible, type Browser, closeAll, openBrowser } from '../../support/browser.ts'
import { callConsole } from '../../support/console.ts'
import { Kafka } from '../../support/patient/kafkajs.ts'
import { skipUnless } from '../../support/peers.ts'

let cluster: Cluster
let browser: Browser
let page: Page

test.before(async () => {
  const config = { 'broker.session.timeout.ms': 3_000, 'broker.heartbeat.interval.ms': 250 }
  ;[cluster, browser] = await Promise.all([startCluster({ console: true, config }), openBrowser()])
  page = await browser.open(`${cluster.consoleUrl}/#/faults`, { reducedMotion: 'reduce' })
})
test.after(() => browser.closePages().finally(() => closeAll(browser, cluster)))

const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true })
const inForce = () => page.getByRole('list', { name: 'In force' })

test('a form holds the request of a client, counts it and releases it', async () => {
  await cluster.createTopic('orders')
  const requests = page.locator('section', { has: page.getByRole('heading', { name: 'Requests' }) })
  await button('Hold').click()
  await requests.getByLabel('Topic', { exact: true }).fill('orders')
  const code = "cluster.fault({ api: 'Produce', topic: 'orders' }, { hold: true })"
  await requests.getByText(code).waitFor()
  await page.keyboard.press('Enter')
  await inForce().getByText(code).waitFor()

  const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING })
  const producer = await kafka.connectedProducer({
    createPartitioner: Partitioners.DefaultPartitioner,
  })
  const sent = producer.send({ topic: 'orders', messages: [{ value: 'held' }] })
  await inForce().getByText('1 hit, used up').waitFor()
  assert.is((await cluster.records('orders')).length, 0)
  await button('Release').click()
  await sent.finally(() => producer.disconnect())
  await button('Remove').click()
  await page.getByText('No fault is in force').waitFor()
})

test("a test's faults are listed as text, a mistake is explained, and a reset asks first", async () => {
  cluster.fault({ clientId: '<script>alert(1)</script>' }, { silent: true })
  await inForce().getByText('<script>alert(1)</script>').first().waitFor()
  await button('Cut').click()
  await page.getByRole('checkbox', { name: '2' }).uncheck()
  await button('Cut the links').click()
  await page.getByRole('alert').getByText('name two at least').waitFor()
  await page.getByRole('checkbox', { name: 'clients' }).check()
  await button('Cut the links').click()
  await inForce().getByText("cluster.network.cut(['clients', 1])").waitFor()
  await assertAccessible(page)

  await button('Reset the cluster…').click()
  await button('Delete and reset').click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  await page.getByText('No fault is in force').waitFor()
})

/** Presses each button by the keyboard, which must land on it by itself. @returns the texts of all steps */
async function play(title: string, buttons: RegExp[], atLastButton = async () => {}) {
  await page.getByRole('link', { name: 'Lessons' }).click()
  await button(`Begin: ${title}`).click()
  const steps = page.getByRole('list', { name: 'Steps' })
  const alerts = page.getByRole('alert')
  // That lesson takes the majority away, and the console rightly says so once the sessions have expired.
  const hasNotText = 'no contact with the active controller'
  const failure = title === 'An election' ? alerts.filter({ hasNotText }) : alerts
  for (const name of buttons) {
    await steps.getByRole('button', { name }).and(page.locator(':focus')).or(failure).waitFor()
    assert.equal(await failure.allTextContents(), [])
    if (name === buttons.at(-1)) await atLastButton()
    await page.keyboard.press('Enter')
  }
  await page.getByText('the cluster is whole again').or(failure).waitFor()
  assert.equal(await failure.allTextContents(), [])
  // The topic is deleted by now, but the page still shows its replicas.
  const table = await page.getByRole('table', { name: 'Replicas' }).allInnerTexts()
  const text = [await steps.innerText(), ...table].join('\n')
  await button('All lessons').click()
  assert.is((await callConsole(cluster.consoleUrl, 'inForce')).count, 0)
  assert.ok(cluster.nodes.every((node) => node.isRunning()))
  return text
}

test('the lesson on elections is played to its end', async () => {
  const text = await play('An election', [
    /^Kill node/,
    /^Create a topic/,
    /^Kill node/,
    /^Start nodes/,
  ])
  assert.match(text, /Node \d became the leader of epoch \d+ after [\d.]+ m?s/)
})

test('the lesson on the ISR is played to its end', async () => {
  const text = await play('A shrinking ISR', [/^Freeze node/, /^Set min.insync/, /^Thaw node/])
  assert.match(text, /The ISR is 1, 2 and 3 again, and the same write has now got offset \d/)
})

test('the lesson on the zombie is played to its end', async () => {
  const text = await play('A zombie leader', [/^Cut node/, /^Write to both/, /^Heal/], async () => {
    const leaders = page
      .getByRole('table', { name: 'Replicas' })
      .getByText('Leader', { exact: true })
    await leaders.nth(1).waitFor()
    await assertAccessible(page)
  })
  assert.match(text, /A consumer reads “first” and “acks=all at the new leader”\./)
  assert.is(text.match(/\bFollower\b/g)?.length, 2)
})

test('without a test kit, the page explains why it has no buttons', async () => {
  await page.route('**/api/kit', (route) => route.fulfill({ json: { isEmbedded: false } }))
  await page.reload()
  await page.getByText('has no test kit').waitFor()
  assert.is(await page.getByRole('main').getByRole('button').count(), 0)
})

if (skipUnless('chromium')) test.run()
