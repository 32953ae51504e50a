/** A user's journey with the installed package, on each runtime that this machine can run. */
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryFolder } from '../support/folders.ts'
import { armLibraries, runtimes, skipUnless, winePrefix } from '../support/peers.ts'
import { applies } from '../support/platform.ts'
import { root } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { repeats } from '../support/run.ts'
import { argumentsOf, install, pack, play } from './platforms/play.ts'

const test = realSuite('platforms')

const packed = await pack()
// The runtimes share one project, so that each of them meets the code cache of another.
const project = await install(packed)

test('the journey passes on Node', async () => {
  await play(project, process.execPath, argumentsOf.node)
})

if (repeats && skipUnless('bun')) {
  test('the journey passes under bun test', async () => {
    const env = { BUN_RUNTIME_TRANSPILER_CACHE_PATH: temporaryFolder() }
    await play(project, runtimes.bun, argumentsOf.bun, env)
  })
}

if (repeats && skipUnless('deno')) {
  test('the journey passes under deno test', async () => {
    await play(project, runtimes.deno, argumentsOf.deno, { DENO_DIR: temporaryFolder() })
  })
}

// This is no repetition, because no other test runs the code for Windows on Windows' Node.
if (applies(process.arch === 'x64', "wine runs Windows' Node on x86-64") && skipUnless('wine')) {
  test("the journey passes on Windows' Node under wine", async () => {
    const ofWindows = await install(packed, '--os=win32', '--cpu=x64')
    cpSync(join(root, 'tests/real/platforms/keep-alive.cjs'), join(ofWindows, 'keep-alive.cjs'))
    await play(ofWindows, 'wine', [runtimes['node-windows'], ...argumentsOf.node], {
      WINEPREFIX: winePrefix,
      WINEDEBUG: '-all',
      WINEDLLOVERRIDES: 'mscoree=;mshtml=',
      NODE_OPTIONS: '--require ./keep-alive.cjs',
    })
  })
}

if (repeats && applies(process.arch === 'x64', 'x86-64 emulates ARM') && skipUnless('node-arm')) {
  // The first has only ARMv8.0, which is too old for the add-on for CRC-32C.
  for (const cpu of ['cortex-a72', 'neoverse-n1']) {
    test(`the journey passes on ARM, with an emulated ${cpu}`, async () => {
      const ofArm = await install(packed, '--os=linux', '--cpu=arm64', '--libc=glibc')
      const [node, preload] = [join(ofArm, 'emulated-node'), join(ofArm, 'emulated.cjs')]
      cpSync(join(root, 'tests/real/platforms/emulated.cjs'), preload)
      const emulator = `qemu-aarch64 -cpu ${cpu} -L ${armLibraries}`
      const script = `#!/bin/sh\nexec ${emulator} '${runtimes['node-arm']}' --require '${preload}' "$@"\n`
      writeFileSync(node, script, { mode: 0o755 })
      // Without `--test`, Node runs the tests in its own process.
      await play(ofArm, node, argumentsOf.node.slice(1))
    })
  }
}

test.run()
