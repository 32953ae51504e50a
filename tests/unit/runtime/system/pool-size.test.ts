/** The disks take more of Node's thread pool only if it is certain to be larger (L9). */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { buildSync } from 'esbuild'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { temporaryFolder } from '../../../support/folders.ts'
import { unlessWindows } from '../../../support/platform.ts'

const program = join(temporaryFolder(), 'threads.cjs')
const contents = `
import { enlargePool, poolThreadsForDisks } from './runtime/system/disk/pool-size.ts'
if (process.argv[2] !== 'library') enlargePool(process.argv[2] === 'main')
console.log(poolThreadsForDisks())`

test.before(() => {
  const stdin = { contents, resolveDir: process.cwd() }
  buildSync({ stdin, outfile: program, bundle: true, platform: 'node' })
})

const threadsOf = (start: string, env = {}, options: string[] = []) =>
  Number(execFileSync(process.execPath, [...options, program, start], { env }))

if (unlessWindows('a pool that the process enlarges itself')) {
  test('a node of its own uses 15 threads, so its syncs of metadata wait for no others', () => {
    assert.is(threadsOf('main'), 15)
    assert.is(threadsOf('main', { NODE_OPTIONS: '--max-semi-space-size=16' }), 15)
  })

  test('a size that the operator has set holds', () => {
    const sizes = ['2', '8', '32'].map((size) => threadsOf('main', { UV_THREADPOOL_SIZE: size }))
    assert.equal(sizes, [1, 3, 15])
  })

  test('if other code may have started the pool, the disks use three threads', () => {
    assert.is(threadsOf('loaded'), 3)
    assert.is(threadsOf('library', { UV_THREADPOOL_SIZE: '16' }), 3)
    assert.is(threadsOf('main', { NODE_OPTIONS: '"--import" node:fs' }), 3)
    assert.is(threadsOf('main', {}, ['--import', 'node:fs']), 3)
  })
}

test.run()
