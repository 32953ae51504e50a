/** `npm run animation` films the playground's lesson on elections for the README, as an animated PNG. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import UPNG from 'upng-js'
import { writePlayground } from '../../../cli/playground.ts'
import { temporaryFolder } from '../../../runtime/system/temporary-folder.ts'
import { openBrowser } from '../../support/browser.ts'

const TARGET = new URL('../../../docs/guide/console/election.png', import.meta.url)
const clip = { x: 0, y: 50, width: 1_340, height: 545 }
/** The film shows a millisecond of the cluster for so long. */
const SLOW_MOTION = 12
const FRAME_MS = 60
const READING_MS = 1_800
const COLOURS = 128

const folder = temporaryFolder(() => {})
const file = join(folder.path, 'playground.html')
await writePlayground(file)
const browser = await openBrowser()
const viewport = { width: clip.width, height: 900 }
const page = await browser.open(`${pathToFileURL(file).href}#/play?lesson=2`, { viewport })
await page.locator('.play-buttons').waitFor()
// Nobody can press the buttons in a film, and the list of messages would be cut off.
for (const controls of ['.play-time', '.play-buttons', '.play-messages'])
  await page.locator(controls).evaluate((element) => element.style.setProperty('display', 'none'))
const next = page.locator('.play-guide .primary[aria-disabled=false]')
const nowMs = async () =>
  Number.parseFloat((await page.locator('[role=timer]').textContent()) ?? '') * 1_000
const sentence = async () => (await page.locator('.play-guide p').textContent()) ?? ''

const frames: { png: Buffer; ms: number }[] = []
const film = async (ms: number) => void frames.push({ png: await page.screenshot({ clip }), ms })

await next.waitFor()
while (!(await sentence()).includes('works again')) {
  await film(READING_MS)
  const before = await sentence()
  await next.dispatchEvent('click')
  await page.locator('[aria-label=Speed]').selectOption('0.02', { force: true })
  let filmedMs = await nowMs()
  while ((await sentence()) === before || (await next.count()) === 0) {
    const passedMs = ((await nowMs()) - filmedMs) * SLOW_MOTION
    if (passedMs < FRAME_MS) continue
    filmedMs += passedMs / SLOW_MOTION
    await film(passedMs)
  }
}
await film(2 * READING_MS)
await browser.close()
folder.remove()

const pixels = frames.flatMap(({ png }) => UPNG.toRGBA8(UPNG.decode(new Uint8Array(png).buffer)))
const delays = frames.map(({ ms }) => Math.round(ms))
const animation = Buffer.from(UPNG.encode(pixels, clip.width, clip.height, COLOURS, delays))
writeFileSync(TARGET, animation)
console.log(`${frames.length} frames, ${Math.round(animation.length / 1_024)} KiB`)
