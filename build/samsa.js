/**
 * The `samsa` command of a checkout, for `npm start`, `npm run samsa` and the Procfiles. It runs the
 * build if that is current, because compiling the sources takes most of a start. Both run in this
 * process, so signals, arguments and the exit code are the command's own.
 */
import { fileURLToPath } from 'node:url'
import { isBuildCurrent } from './sources.js'

if (isBuildCurrent(fileURLToPath(new URL('..', import.meta.url)))) {
  await import('../dist/runtime/cli/samsa.cjs')
} else {
  await import('tsx/esm').catch((error) => {
    if (error.code !== 'ERR_MODULE_NOT_FOUND') throw error
    console.error('samsa: the dependencies are not installed; run npm ci first')
    process.exit(1)
  })
  await import('../cli/samsa.ts')
}
