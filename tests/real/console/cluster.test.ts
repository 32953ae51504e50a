import { test } from 'uvu'
import { type Cluster, startCluster } from '../../../runtime/index.ts'
import { assertAccessible, type Browser, openBrowser } from '../../support/browser.ts'
import { skipUnless } from '../../support/peers.ts'

let cluster: Cluster
let browser: Browser

test.before(async () => {
  ;[cluster, browser] = await Promise.all([startCluster({ console: true }), openBrowser()])
})
test.after.each(() => browser.closePages())
test.after(async () => {
  await Promise.all([browser.close(), cluster.close()])
})

test('the first page shows who leads the quorum', async () => {
  const page = await browser.open(`${cluster.consoleUrl}/`)
  await page.getByRole('table', { name: 'Nodes' }).getByText('leader').waitFor()
  await assertAccessible(page)
})

if (skipUnless('chromium')) test.run()
