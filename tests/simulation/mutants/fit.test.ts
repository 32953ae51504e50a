/** Mutants are text that no compiler checks. This test finds those that a rename left behind. */
import { readFileSync } from 'node:fs'
import { transform } from 'esbuild'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { mutants } from './catalogue.ts'
import { changed } from './change.ts'
import type { Change } from './mutant.ts'

const keywords = new Set(
  `await break case catch class const continue debugger default delete do else enum export
  extends false finally for function if import in instanceof let new null return super
  switch this throw true try typeof var void while with yield`.split(/\s+/),
)

const sourceOf = (file: string) =>
  readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8')

/**
 * The names that a replacement uses, and that nothing in its scope declares. esbuild's `define`
 * replaces only such names.
 *
 * @throws if the file does not declare the function that is replaced
 */
async function unknownNames(source: string, patch: Change): Promise<string[]> {
  const words = patch.by.match(/\b[A-Za-z_]\w*/g) ?? []
  const names = words.filter((word) => !keywords.has(word) && !(word in globalThis))
  const define = Object.fromEntries(names.map((name) => [name, `unknown$${name}`]))
  const { code } = await transform(changed(source, [{ ...patch, mutant: 'any' }]), {
    loader: 'ts',
    define,
  })
  return [...new Set(code.match(/(?<=unknown\$)\w+/g))]
}

test('every mutant finds the functions that it replaces, and the names that it uses', async () => {
  const checks = mutants.flatMap(({ name, patches }) =>
    patches.map(async (patch) => {
      try {
        const unknown = await unknownNames(sourceOf(patch.file), patch)
        return unknown.map((word) => `${name}: ${patch.file} has no ${word} in scope`)
      } catch (why) {
        return [`${name}: ${why}`]
      }
    }),
  )
  const problems = (await Promise.all(checks)).flat()
  assert.is(problems.length, 0, problems.join('\n'))
})

test('a name is unknown if it is missing, only a type, or local to another function', async () => {
  const source = `
    import { imported, type OnlyType } from './other.ts'
    function other() { const local = 1 }
    export function replaced() {}`
  const by = '({ field }) => original(field.property, Math.PI, imported, missing, OnlyType, local)'
  const unknown = await unknownNames(source, { file: 'example.ts', name: 'replaced', by })
  assert.equal(unknown, ['missing', 'OnlyType', 'local'])
})

test.run()
