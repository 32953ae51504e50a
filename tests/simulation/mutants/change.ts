/**
 * Changes the production code for mutants while its file is loaded. The production code knows
 * nothing of it. The changed text uses two variables that `runner/worker.ts` provides:
 * `plantedMutant`, the name of the mutant whose replacements apply, and `reportMistake`.
 */
import type { Change } from './mutant.ts'

export type MutantChange = Change & { mutant: string }

/** @throws if the file does not declare a function exactly once */
export function changed(text: string, changes: readonly MutantChange[]): string {
  const names = new Set(changes.map(({ name }) => name))
  const changesOf = (name: string) => changes.filter((change) => change.name === name)
  const ordered = [...names].map((name) => ({ name, ...declarationOf(text, changesOf(name)[0]!) }))
  // From the end, so that a replacement does not move the declarations that are still to come.
  ordered.sort((a, b) => b.at - a.at)
  return ordered.reduce((result, { name, at, length, before, kind }) => {
    const replacement = `${before}${switchOf(name, changesOf(name))}\n${kind} ${name}$original`
    return result.slice(0, at) + replacement + result.slice(at + length)
  }, text)
}

function declarationOf(text: string, { file, name }: Change) {
  const pattern = new RegExp(`^( *(?:export )?)((?:async )?function|const) ${name}\\b`, 'gm')
  const [found, ...others] = text.matchAll(pattern)
  if (found === undefined || others.length > 0) {
    throw new Error(`${file} does not declare one function ${name}`)
  }
  return { at: found.index, length: found[0].length, before: found[1], kind: found[2] }
}

/**
 * A function with the old name, which calls the replacement of the planted mutant or else the
 * original. A replacement is created at its first call, since `const` functions do not exist before.
 *
 * The production code would handle a TypeError of an outdated replacement like any other error, and
 * some rule would notice that. So such errors are reported, unless the replacement only passes one on.
 */
function switchOf(name: string, changes: readonly MutantChange[]): string {
  const cases = changes.map(
    ({ mutant, by }) => `if (plantedMutant === ${JSON.stringify(mutant)}) ${name}$now ??= ${by};`,
  )
  return `function ${name}(...all) {
    const original = ${name}$original
    ${cases.join('\n')}
    if (${name}$now === undefined) return original(...all)
    const rethrow$ = (why) => {
      const isMistake = why instanceof TypeError || why instanceof ReferenceError
      if (isMistake && !all.includes(why)) reportMistake(why)
      throw why
    }
    try {
      const result$ = ${name}$now(...all)
      return ${name}$now[Symbol.toStringTag] === 'AsyncFunction' ? result$.catch(rethrow$) : result$
    } catch (why) {
      rethrow$(why)
    }
  }
  var ${name}$now`
}
