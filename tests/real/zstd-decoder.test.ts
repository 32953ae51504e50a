/** The reused decoder relies on private fields, so it is tested on each runtime. */
import { join } from 'node:path'
import { buildSync } from 'esbuild'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { temporaryFolder } from '../support/folders.ts'
import { runtimes, skipOneUnless } from '../support/peers.ts'
import { root, run } from '../support/processes.ts'

const programs = { ...runtimes, node: process.execPath }

for (const name of ['node', 'bun', 'deno'] as const) {
  const title = `on ${name}, no zstd frame changes how the next one is decompressed`
  if (name !== 'node' && !skipOneUnless(title, [name])) continue
  test(title, async () => {
    const dir = temporaryFolder()
    const outfile = join(dir, 'frames.mjs')
    const entryPoints = [join(root, 'tests/real/platforms/zstd-frames.ts')]
    buildSync({ entryPoints, outfile, bundle: true, platform: 'node', format: 'esm' })
    const [line] = await run(programs[name], [outfile])
    assert.match(line!, name === 'node' ? /^reused/ : /reused/)
  })
}

test.run()
