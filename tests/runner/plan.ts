/** Chooses the jobs of a run. */
import { readdirSync } from 'node:fs'
import { join, relative, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { RUNS } from '../support/run.ts'
import { type Traits, traitsOf } from './suites.ts'

export const root = fileURLToPath(new URL('../..', import.meta.url))

export type Job = Pick<Traits, 'run' | 'needs' | 'seconds'> & { name: string } & (
    | { kind: 'check'; command: string[] }
    | ({ kind: 'suite'; file: string } & Pick<
        Traits,
        'isBundled' | 'needsImportOrder' | 'isPooled' | 'usesNpm'
      >)
  )

export type Choice = {
  /** Only jobs whose name contains one of these. Without words, all jobs of the run. */
  words: string[]
  run: Traits['run']
}

/** The programs in `node_modules/.bin` would need a shell on Windows. */
const TSC = 'typescript/bin/tsc'
const BIOME = '@biomejs/biome/bin/biome'

/** Each further checker resolves the shared types again. A later run checks only what a change affects. */
const QUICK_TYPES = ['--checkers', '1', '--incremental', '--tsBuildInfoFile', '.cache/types.json']

const check = (name: string, program: string, ...args: string[]): Job => ({
  kind: 'check',
  name,
  command: [process.execPath, join(root, 'node_modules', program), ...args],
  run: 'ci',
  needs: 'core',
  seconds: 15,
})

export const suiteFiles = (): string[] =>
  readdirSync(join(root, 'tests'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts'))
    .map((file) => join('tests', file).split(sep).join('/'))
    .sort()

/**
 * Turns a path as a shell completes it into a part of a suite's name. Other words stay.
 *
 * @param dir where the user is; npm has changed to the root
 */
export function fromRoot(word: string, dir = process.env['INIT_CWD'] ?? root): string {
  if (!/^\.\.?[\\/]/.test(word) && !word.startsWith(root)) return word
  const path = relative(root, resolve(dir, word)).split(sep).join('/')
  return path !== '' && /[\\/]$/.test(word) ? `${path}/` : path
}

const jobOf = (file: string): Job => ({ ...traitsOf(file), kind: 'suite', name: file, file })

export function plan(files: string[], { words, run }: Choice): Job[] {
  const checks = [
    check('types', TSC, '-p', '.', ...QUICK_TYPES),
    check('types of the page', TSC, '-p', 'console/page'),
    check('lint', BIOME, 'check', '.'),
  ]
  return [...checks, ...files.map(jobOf)]
    .filter((job) => RUNS.indexOf(job.run) <= RUNS.indexOf(run))
    .filter(({ name }) => words.length === 0 || words.some((word) => name.includes(word)))
}
