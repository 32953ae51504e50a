/**
 * Plays histories in a separate process, from one bundled file that may be patched. The process
 * prints its results as JSON lines.
 */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { Change } from '../mutants/mutant.ts'
import { bundle } from './bundle.ts'

const root = fileURLToPath(new URL('../../..', import.meta.url))
/**
 * A process that runs longer is killed. The lines that it printed before still count. In a whole test
 * run it has a low priority, and may wait minutes for the CPU.
 */
const limitMs = 1_800_000

/**
 * @param entry the text of a module; its imports are relative to this folder
 * @param argument passed to the module as JSON
 */
export async function playAside(
  entry: string,
  argument: object,
  patches: readonly Change[] = [],
): Promise<unknown[]> {
  const code = await bundle(entry, patches)
  const child = spawn(process.execPath, ['--input-type=module', '-', JSON.stringify(argument)], {
    cwd: root,
    stdio: 'pipe',
  })
  let output = ''
  let complaint = ''
  child.stdout.on('data', (chunk) => {
    output += chunk
  })
  child.stderr.on('data', (chunk) => {
    complaint += chunk
  })
  child.stdin.on('error', () => {}) // the process may end before it has read everything
  child.stdin.end(code)
  const timer = setTimeout(() => child.kill('SIGKILL'), limitMs)
  return new Promise((resolve, reject) => {
    child.on('error', reject)
    child.on('close', (code) => {
      clearTimeout(timer)
      if (code !== 0 && code !== null) return reject(new Error(complaint))
      const lines = output.split('\n').filter((line) => line.startsWith('{'))
      resolve(lines.map((line): unknown => JSON.parse(line)))
    })
  })
}
