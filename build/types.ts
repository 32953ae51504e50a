/**
 * Copies the type declarations for `import` and for `require`. TypeScript infers their format from the
 * file name.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path/posix'

const relative = /((?:from|import\()\s*['"])(\.[^'"]+)\.ts(['"])/g

/** @param of.entry a source without its extension; the files that it refers to are copied, too */
export function copyTypes(of: { from: string; to: string; entry: string }): void {
  const done = new Set<string>()
  const left = [of.entry]
  for (let module = left.pop(); module !== undefined; module = left.pop()) {
    if (done.has(module)) continue
    done.add(module)
    const text = readFileSync(join(of.from, `${module}.d.ts`), 'utf8')
    for (const [, , path = ''] of text.matchAll(relative)) left.push(join(dirname(module), path))
    mkdirSync(dirname(join(of.to, module)), { recursive: true })
    writeFileSync(join(of.to, `${module}.d.ts`), text.replace(relative, '$1$2.js$3'))
    writeFileSync(join(of.to, `${module}.d.cts`), text.replace(relative, '$1$2.cjs$3'))
  }
}
