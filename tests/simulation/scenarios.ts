/** The named scenarios. Each is a file in `scenarios/`. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { play, type Result } from './simulate.ts'
import { enact, type Scenario } from './world/harness.ts'
import { parseScript } from './world/script.ts'
import type { TraceEvent } from './world/trace.ts'

const folder = new URL('./scenarios/', import.meta.url)

export const scenarioNames = (): string[] =>
  readdirSync(fileURLToPath(folder))
    .map((file) => file.replace(/\.(ts|json)$/, ''))
    .sort()

const isScript = (name: string): boolean => existsSync(new URL(`${name}.json`, folder))

/**
 * The source of a module that plays these scenarios one after the other, and prints the result of
 * each.
 */
export function scenariosEntry(names: readonly string[]): string {
  const imported = (name: string, index: number) =>
    isScript(name)
      ? `import script${index} from './scenarios/${name}.json'`
      : `import { scenario as scenario${index} } from './scenarios/${name}.ts'`
  const played = (name: string, index: number) =>
    isScript(name)
      ? `tellTried(await play(parseScript(JSON.stringify(script${index}))))`
      : `tellTried(await enact(scenario${index}))`
  return [
    `import { parseScript } from './world/script.ts'`,
    `import { play } from './simulate.ts'`,
    `import { enact } from './world/harness.ts'`,
    `import { tellTried } from './runner/tried.ts'`,
    ...names.map(imported),
    ...names.map(played),
    'process.exit()',
  ].join('\n')
}

/**
 * Plays a scenario that was written by hand, or a script that `--shrink` wrote. Such a script only
 * has to play without a failure.
 */
export async function playScenario(
  name: string,
  onTrace?: (event: TraceEvent) => void,
): Promise<Result> {
  if (isScript(name)) {
    return play(parseScript(readFileSync(new URL(`${name}.json`, folder), 'utf8')), onTrace)
  }
  const { scenario } = (await import(new URL(`${name}.ts`, folder).href)) as { scenario: Scenario }
  return enact(scenario, onTrace)
}
