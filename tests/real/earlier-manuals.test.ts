/**
 * Programs of earlier releases keep working: the examples in their manuals, as the history has them,
 * run on today's package. `package.test.ts` runs today's examples. Add each release to `releases`.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { temporaryFolder } from '../support/folders.ts'
import { clientFolder, peersFolder, skipUnless } from '../support/peers.ts'
import { root, run } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { builtClone, createProject } from './package/project.ts'
import { nestFiles, ofSharedCluster } from './package/recipes.ts'

const releases = {
  '0.1': '64f73fd',
  '0.2': '321e4ba',
  '0.3': 'dcd8b4bc',
  '0.4': 'bf294933',
  '0.5': '2c16bc59',
  '0.6': '3f83f154',
}

const test = realSuite('the manuals of earlier releases')
const project = createProject(temporaryFolder())
const vitest = 'node_modules/vitest/vitest.mjs'

function git(...args: string[]): string | undefined {
  const { status, stdout } = spawnSync('git', args, { cwd: root, encoding: 'utf8' })
  return status === 0 ? stdout : undefined
}

test.before(async () => {
  await run('cp', ['-RP', `${clientFolder('frameworks')}/.`, project.folder])
  const [from, installed] = [await builtClone(), join(project.folder, 'node_modules/samsa')]
  for (const name of ['dist', 'package.json'])
    cpSync(join(from, name), join(installed, name), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(installed, 'node_modules'))
  project.link('@platformatic/kafka', peersFolder)
  project.link('@confluentinc/kafka-javascript', clientFolder('confluent_node'))
  for (const [file, text] of Object.entries(nestFiles)) project.write(file, text)
})

type Example = { page: string; name: string | undefined; code: string }

/** The blocks that name their file in the first line, or that start a cluster. */
function examplesOf(commit: string): Example[] {
  const pages = git('ls-tree', '-r', '--name-only', commit, 'README.md', 'docs') ?? ''
  return (pages.match(/^.*\.md$/gm) ?? []).flatMap((page) => {
    const text = git('show', `${commit}:${page}`) ?? ''
    return [...text.matchAll(/^```(?:[jt]s|yaml)\n([\s\S]*?)^```$/gm)].flatMap(([, code = '']) => {
      const [, name] = /^(?:\/\/|#) (\S+\.\w+)\n/.exec(code) ?? []
      // A block that tells the reader to start the application cannot run alone.
      const isProgram = code.includes('startCluster(') && !code.includes('// Start the application')
      // A workflow runs only on GitHub, and the check of the outbox needs a database.
      if (name?.startsWith('.github/') || name === 'outbox.yaml') return []
      return name || isProgram ? { page, name, code } : []
    })
  })
}

/** The manual leaves out the imports and the end of a short example. */
async function runFragment(fragment: string): Promise<void> {
  const code = fragment.replace(/^startCluster\(/, 'const cluster = await $&')
  project.write(
    'fragment.mjs',
    `import assert from 'node:assert/strict'
     import { Kafka } from 'kafkajs'
     import { startCluster, streamLogger } from 'samsa'
     ${code.replace(/^import .* from '(samsa|node:assert\/strict)'$/gm, '')}
     await cluster.close()`,
  )
  await project.node('fragment.mjs')
}

async function runGlobalSetup(file: string): Promise<void> {
  project.write('shared.test.js', ofSharedCluster)
  const settings = { globalSetup: `./${file}`, globals: true, include: ['shared.test.js'] }
  project.write('shared.config.mjs', `export default { test: ${JSON.stringify(settings)} }`)
  await project.npx('vitest', 'run', '--config', 'shared.config.mjs')
  await project.npx('jest', '--globalSetup', `./${file}`, '--runTestsByPath', 'shared.test.js')
}

async function runSetupFile(file: string, code: string): Promise<void> {
  project.write('customers.jsonl', '{"key": "ada", "value": {"city": "London"}}\n')
  project.write('invoices.jsonl', '{"total": 5}\n')
  const fields = [{ name: 'total', type: 'int' }]
  project.write('invoice.avsc', JSON.stringify({ type: 'record', name: 'Invoice', fields }))
  const samsa = 'node_modules/samsa/dist/runtime/cli/samsa.js'
  const login = code.includes('security') ? '--command-config "$SAMSA_ADMIN_CONFIG"' : ''
  const consume = `"$0" ${samsa} consume orders ${login} -b "$KAFKA_BROKERS"`
  const lines = await project.node(
    samsa,
    'run',
    '--setup',
    file,
    '--',
    'sh',
    '-c',
    consume,
    process.execPath,
  )
  assert.match(
    lines.join('\n'),
    code.includes('cents') ? '{"id":"o1","cents":1200}' : '{"item":"a book"}',
  )
}

/** By the end of a file's name. */
const runners: Record<string, (file: string, code: string) => Promise<unknown>> = {
  '.test.mjs': (file) => project.node('--test', file),
  '.mocha.mjs': (file) => project.npx('mocha', '--timeout', '30000', file),
  '.test.js': (file) => project.npx('jest', '--runTestsByPath', file),
  '.spec.ts': (file) => project.node(vitest, 'run', file),
  '.e2e-spec.ts': (file) => project.npx('vitest', 'run', '--config', 'vitest.config.e2e.mts', file),
  '.setup.mjs': runGlobalSetup,
  '.mjs': (file) => project.node(file),
  '.yaml': runSetupFile,
}

async function runExample({ name, code }: Example): Promise<void> {
  if (name === undefined) return runFragment(code)
  const [, runner] = Object.entries(runners).find(([end]) => name.endsWith(end)) ?? []
  assert.ok(runner, `nothing runs ${name}`)
  project.write(name, code)
  await runner(name, code)
}

const missing = Object.values(releases).filter((commit) => !git('rev-parse', `${commit}^{commit}`))
if (missing.length > 0) {
  console.log(`SKIP needs the commits ${missing.join(', ')}: git fetch --unshallow brings them`)
} else if (skipUnless('frameworks', 'confluent-node', 'platformatic-kafka')) {
  const seen = new Set<string>()
  for (const [version, commit] of Object.entries(releases)) {
    const examples = examplesOf(commit)
    test(`the manual of ${version} has examples`, () => assert.ok(examples.length > 0))
    // An example that several releases share runs once.
    for (const example of examples.filter(({ code }) => !seen.has(code))) {
      seen.add(example.code)
      const { page, name = 'a short example' } = example
      test(`${version}, ${page}: ${name} runs`, () => runExample(example))
    }
  }
  test.run()
}
