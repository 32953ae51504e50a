/**
 * `npm run pack:offline [DIR]` writes the npm package with its dependencies inside, so that it installs
 * without a registry. It has the optional native code of this platform; other platforms run without it.
 */
import { execSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { isBuildCurrent } from './sources.js'

type Manifest = {
  version: string
  files: string[]
  dependencies: object
  optionalDependencies: object
}
type Lock = { packages: Record<string, { dev?: true; devOptional?: true }> }

const root = join(import.meta.dirname, '..')
const json = (name: string) => JSON.parse(readFileSync(join(root, name), 'utf8'))

if (!isBuildCurrent(root)) await import('./package.ts')
const manifest: Manifest = json('package.json')
const { packages }: Lock = json('package-lock.json')
// TypeScript and its binaries are only an optional peer of a dependency.
const dependencies = Object.entries(packages)
  .filter(
    ([path, { dev, devOptional }]) =>
      path && !dev && !devOptional && !path.includes('@typescript/'),
  )
  .map(([path]) => path)
  .filter((path) => existsSync(join(root, path)))
const own = ['README.md', 'LICENSE', ...manifest.files.filter((path) => !path.startsWith('!'))]
const bundleDependencies = Object.keys({
  ...manifest.dependencies,
  ...manifest.optionalDependencies,
}).filter((name) => dependencies.includes(`node_modules/${name}`))

// npm runs a script in the clone, and names the directory in which the user has called it.
const dir = resolve(process.env['INIT_CWD'] ?? '.', process.argv[2] ?? '.')
const file = join(dir, `samsa-${manifest.version}-offline.tgz`)
const draft = mkdtempSync(join(tmpdir(), 'samsa-offline-'))
try {
  for (const path of [...own, ...dependencies])
    cpSync(join(root, path), join(draft, path), { recursive: true })
  const packed = {
    ...manifest,
    scripts: undefined,
    devDependencies: undefined,
    overrides: undefined,
    bundleDependencies,
  }
  writeFileSync(join(draft, 'package.json'), `${JSON.stringify(packed, null, 2)}\n`)
  execSync('npm pack --pack-destination . --loglevel=error', {
    cwd: draft,
    stdio: ['ignore', 'ignore', 2],
  })
  mkdirSync(dir, { recursive: true })
  cpSync(join(draft, `samsa-${manifest.version}.tgz`), file)
} finally {
  rmSync(draft, { recursive: true })
}
console.log(file)
