/** The runner ends a test that hangs, and names it. */
import { rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { bundleTogether, writeEntry } from '../support/bundles.ts'
import { temporaryFolder } from '../support/folders.ts'
import { NEVER_MS, within } from '../support/hang.ts'
import { type Exit, runChild } from './child.ts'
import { fromSources } from './launch.ts'
import { outcomeOf } from './outcome.ts'
import { root } from './plan.ts'

/**
 * The runner's clock ticks only when the suite asks for it, so the speed of the machine does not matter.
 * `spend` lets ticks pass, and the limit of a test is ten ticks.
 */
async function outcome(tests: string, { isBundled = true, hasLowPriority = false } = {}) {
  const asked = join(temporaryFolder(), 'asked')
  const entry = writeEntry(
    `hanging-${Math.random().toString(36).slice(2)}.ts`,
    `import { existsSync, writeFileSync } from 'node:fs'
     import { test } from 'uvu'
     const asked = ${JSON.stringify(asked)}
     const ask = (ticks) => writeFileSync(asked, '.'.repeat(ticks), { flag: 'a' })
     async function spend(ticks) {
       ask(ticks)
       while (existsSync(asked)) await new Promise((resolve) => setTimeout(resolve, 5))
     }
     ${tests}
     test.run()`,
  )
  const args = isBundled
    ? [await bundleTogether([entry], { splitting: false })(entry)]
    : fromSources(entry)
  let exit: Exit | undefined
  const running = runChild({
    command: [process.execPath, ...args],
    cwd: root,
    env: process.env,
    timeoutMs: 10_000,
    hasLowPriority,
    ended(each) {
      exit = each
    },
    everySecond(tick) {
      const timer = setInterval(() => {
        const ticks = statSync(asked, { throwIfNoEntry: false })?.size ?? 0
        for (let done = 0; done < ticks; done++) tick()
        if (ticks > 0) rmSync(asked)
      }, 5)
      return () => clearInterval(timer)
    },
  })
  await within('the suite', running)
  return outcomeOf({ ...exit!, strict: false })
}

const first = "test('first', () => {});"

for (const isBundled of [true, false]) {
  test(`a test that waits for ever fails by its name, ${isBundled ? 'in a bundle' : 'from its sources'}`, async () => {
    const waiting =
      "test('waits', () => new Promise(() => { ask(12); setInterval(console.log, 5) }))"
    const { failed, why } = await outcome(first + waiting, { isBundled })
    assert.equal([failed, why], [1, 'the hang limit ended it in the test "waits"'])
  })
}

test('so does a test that never yields', async () => {
  const { why } = await outcome(`${first} test('spins', () => { ask(12); for (;;); })`)
  assert.is(why, 'the hang limit ended it in the test "spins"')
})

test('a suite may take far longer than the limit of a test, even if its tests have one name', async () => {
  const { passed, failed } = await outcome(
    "for (let at = 0; at < 5; at++) test('slow', () => spend(8))",
  )
  assert.equal([passed, failed], [5, 0])
})

/** Runs a suite with a low priority while another process has the usual one. */
async function besideAnother(tests: string) {
  const end = join(temporaryFolder(), 'end')
  const waiting = `setInterval(() => fs.existsSync(${JSON.stringify(end)}) && process.exit(), 20)`
  const other = runChild({
    command: [process.execPath, '-e', waiting],
    cwd: root,
    env: process.env,
    timeoutMs: NEVER_MS,
    hasLowPriority: false,
    ended() {},
  })
  try {
    return await outcome(tests, { hasLowPriority: true })
  } finally {
    writeFileSync(end, '')
    await other
  }
}

if (process.platform === 'linux') {
  test('with a low priority, a test that waits fails while other suites still run', async () => {
    const { why } = await besideAnother(
      "test('waits', () => new Promise(() => setInterval(() => ask(3), 200)))",
    )
    assert.is(why, 'the hang limit ended it in the test "waits"')
  })

  test('but the time in which it wants a core and gets none does not count', async () => {
    const working = `ask(30); while (existsSync(asked));`
    const { passed, failed } = await besideAnother(`test('starves', () => { ${working} })`)
    assert.equal([passed, failed], [1, 0])
  })
}

test.run()
