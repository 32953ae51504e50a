/** Which suites a run contains, and which of them run at the same time. */
import { setImmediate as turn } from 'node:timers/promises'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { PORT_RANGES } from '../support/ports.ts'
import { type Choice, fromRoot, plan, root, suiteFiles } from './plan.ts'
import { runQueue } from './queue.ts'
import { type Need, traitsByPath } from './suites.ts'

const whole: Choice = { words: [], run: 'all' }
const namesOf = (files: string[], choice: Partial<Choice>) =>
  plan(files, { ...whole, ...choice }).map(({ name }) => name)

test('the whole run has every suite once, and with that all of the short run', () => {
  const files = suiteFiles()
  assert.equal(namesOf(files, {}).sort(), ['lint', ...files, 'types', 'types of the page'].sort())
})

test('a new suite is in the short run, unless its directory is left to the whole run', () => {
  const files = ['tests/elsewhere/new.test.ts', 'tests/real/new.test.ts']
  assert.equal(namesOf(files, { run: 'short' }), [files[0]])
  assert.equal(namesOf(files, { words: ['new'] }).sort(), files)
})

test('CI has every suite but the known repetitions', () => {
  const files = suiteFiles()
  const inCi = namesOf(files, { run: 'ci' })
  assert.equal(inCi.slice(0, 3), ['types', 'types of the page', 'lint'])
  for (const file of files)
    assert.ok(
      inCi.includes(file) ||
        /simulation.*seeds|bench-rows|soak\/bugs|damaged-logs|check-frameworks|controls\/table|rolling-upgrade|real\/latency|site\/(bad-days|operator-mode|from-kafka|sizing|upgrade)|wheel|runner-ends/.test(
          file,
        ),
      file,
    )
})

test('a word may be a path, as a shell completes it', () => {
  assert.is(fromRoot('./tests/runner/plan.test.ts', root), 'tests/runner/plan.test.ts')
  assert.is(fromRoot(`${root}tests/real/`, root), 'tests/real/')
  assert.is(fromRoot('../real/kill', `${root}tests/unit`), 'tests/real/kill')
  assert.is(fromRoot('/cli/', root), '/cli/')
})

test('each entry of suites.ts belongs to a suite that exists', () => {
  const files = suiteFiles()
  const isStale = (start: string) => !files.some((file) => file.startsWith(start))
  assert.equal(Object.keys(traitsByPath).filter(isStale), [])
})

/**
 * Queues jobs on two cores. `end` ends some jobs,
 * and returns the names of those that run then.
 */
function queueOf(needsByName: Record<string, Need>, secondsOf = (_name: string) => 20) {
  const running = new Map<string, () => void>()
  const jobs = Object.entries(needsByName).map(([name, needs]) => ({
    name,
    needs,
    files: [name],
    seconds: secondsOf(name),
  }))
  const done = runQueue(jobs, 2, ({ name }) => new Promise((end) => running.set(name, end)))
  async function end(...names: string[]): Promise<string> {
    for (const name of names) {
      running.get(name)?.()
      running.delete(name)
    }
    await turn()
    return [...running.keys()].sort().join(' ')
  }
  return { end, done }
}

test('suites that wait run beside those that compute, two of each', async () => {
  const queue = queueOf({ a: 'core', b: 'core', c: 'core', x: 'waits', y: 'waits', z: 'waits' })
  assert.is(await queue.end(), 'a b x y')
  assert.is(await queue.end('x'), 'a b y z')
  assert.is(await queue.end('y', 'z'), 'a b')
  assert.is(await queue.end('a'), 'b c')
  await queue.end('b', 'c')
  await queue.done
})

test('short suites fill the places that the simulation has left', async () => {
  const queue = queueOf(
    { s: 'spare', t: 'spare', a: 'core', b: 'core', c: 'core', d: 'core', e: 'core' },
    () => 1,
  )
  assert.is(await queue.end(), 'a b s t')
  assert.is(await queue.end('s', 't'), 'a b c d')
  assert.is(await queue.end('a'), 'b c d e')
  await queue.end('b', 'c', 'd', 'e')
  await queue.done
})

test('short suites do not keep a long one waiting until the end', async () => {
  const jobs = { A: 'core', B: 'core', C: 'core', a: 'core', b: 'core', c: 'core' } as const
  const queue = queueOf(jobs, (name) => (name < 'a' ? 20 : 1))
  assert.is(await queue.end(), 'A B a b')
  assert.is(await queue.end('A'), 'B C a b')
  await queue.end('B', 'C', 'a', 'b')
  await queue.end('c')
  await queue.done
})

test('on many cores, no more suites run than there are ranges of ports', async () => {
  const jobs = (['core', 'waits', 'spare'] as const).flatMap((needs) =>
    Array.from({ length: 20 }, () => ({ needs, files: [], seconds: 1 })),
  )
  let [started, ended, most] = [0, 0, 0]
  await runQueue(jobs, 8, async () => {
    most = Math.max(most, ++started - ended)
    await turn()
    ended++
  })
  assert.equal({ most, ended }, { most: PORT_RANGES, ended: jobs.length })
})

test('only the simulation runs beside a suite that needs the machine alone', async () => {
  const queue = queueOf({ a: 'waits', k: 'alone', l: 'alone', b: 'core', x: 'waits', s: 'spare' })
  assert.is(await queue.end(), 'a s')
  assert.is(await queue.end('a'), 'k s')
  assert.is(await queue.end('k'), 'l s')
  assert.is(await queue.end('l'), 'b s x')
  await queue.end('b', 's', 'x')
  await queue.done
})

test.run()
