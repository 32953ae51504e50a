/** Builds other sources than today's, such as those of a release. */
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryFolder } from '../../support/folders.ts'
import { root, run } from '../../support/processes.ts'

/** The commit of 0.7. Its nodes are the oldest that may run beside today's. */
export const PREVIOUS_RELEASE = '7e34c8d9'

/** @returns the arguments with which Node runs the command of this build */
async function buildIn(cwd: string): Promise<string[]> {
  await run('npm', ['run', 'build'], { cwd, isUnlimited: true })
  return [join(cwd, 'dist/runtime/cli/samsa.cjs')]
}

/** Uses today's dependencies. */
export function build(cwd: string): Promise<string[]> {
  symlinkSync(join(root, 'node_modules'), join(cwd, 'node_modules'))
  return buildIn(cwd)
}

/** Uses the dependencies of its own lock file, because it does not compile with today's. */
export async function buildPreviousRelease(): Promise<string[]> {
  const cwd = temporaryFolder()
  await run('git', ['archive', '--output', join(cwd, 'sources.tar'), PREVIOUS_RELEASE])
  await run('tar', ['-xf', 'sources.tar'], { cwd })
  await run('npm', ['ci', '--ignore-scripts', '--prefer-offline', '--no-audit'], { cwd })
  return buildIn(cwd)
}
