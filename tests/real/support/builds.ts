/** Builds other sources than today's, such as those of a release. */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryFolder } from '../../support/folders.ts'
import { root, run } from '../../support/processes.ts'

/** The commit of 0.7. Its nodes are the oldest that may run beside today's. */
export const PREVIOUS_RELEASE = '7e34c8d9'
export const RELEASES = { '0.5': '2c16bc59', '0.6': '3f83f154', '0.7': PREVIOUS_RELEASE }

/**
 * Uses today's dependencies. `cli-table3` is among them only for releases up to 0.6.
 *
 * @returns the arguments with which Node runs the command of this build
 */
export async function build(cwd: string): Promise<string[]> {
  symlinkSync(join(root, 'node_modules'), join(cwd, 'node_modules'))
  await run('npm', ['run', 'build'], { cwd, isUnlimited: true })
  return [join(cwd, 'dist/runtime/cli/samsa.cjs')]
}

export async function buildReleased(version: keyof typeof RELEASES): Promise<string[]> {
  const cwd = temporaryFolder()
  await run('git', ['archive', '--output', join(cwd, 'sources.tar'), RELEASES[version]])
  await run('tar', ['-xf', 'sources.tar'], { cwd })
  // The releases are built with today's packages. Only their `samsa raft-perf` needs this former one.
  const file = join(cwd, 'cli/raft-perf/command.ts')
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^import .* from 'cli-table3'$/m, ''))
  return build(cwd)
}
