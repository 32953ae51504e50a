/**
 * First step of `prepare`: installs what the build needs where it is missing. npm runs `prepare` for
 * `npm install DIR` and `npm link`, too, but installs nothing in that directory. Plain JavaScript,
 * since it runs before tsx is there.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))
const { dependencies } = JSON.parse(
  readFileSync(new URL('../package.json', import.meta.url), 'utf8'),
)
const tools = [
  '@noble/hashes',
  'buffer',
  'elkjs',
  'esbuild',
  'fflate',
  'preact',
  'tsx',
  'typescript',
]
const needed = [...tools, ...Object.keys(dependencies)]

if (needed.some((name) => !existsSync(new URL(`../node_modules/${name}`, import.meta.url)))) {
  console.error('samsa: installing the dependencies of the build')
  // `npm install -g` and `--omit=dev` of the outer command reach scripts as variables.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !/^npm_config_(global|location|omit|production|prefix|local_prefix)$/i.test(name),
    ),
  )
  const { status } = spawnSync(
    'npm',
    ['ci', '--ignore-scripts', '--include=dev', '--no-audit', '--no-fund', '--loglevel=error'],
    {
      cwd: root,
      env: { ...env, NODE_ENV: 'development' },
      stdio: ['ignore', 2, 2],
      shell: process.platform === 'win32',
    },
  )
  process.exit(status ?? 1)
}
