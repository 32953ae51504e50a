/**
 * The npm package, installed as users do: from git, from a directory and as a packed file. It is used
 * from CommonJS and ES modules, and with old and new TypeScript.
 */
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import * as assert from 'uvu/assert'
import { isBuildCurrent } from '../../build/sources.js'
import { startCluster } from '../../packages/npm/index.ts'
import { until } from '../support/hang.ts'
import { clientFolder, peersFolder, skipUnless } from '../support/peers.ts'
import { root, run, runSync, start } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { repeats } from '../support/run.ts'
import { addImageTests } from './package/image.ts'
import { underJsdom } from './package/jsdom.ts'
import { cloneInto, createProject } from './package/project.ts'
import {
  byTsJest,
  fakedByJest,
  fakedByNode,
  fakedByVitest,
  nestFiles,
  ofSharedCluster,
  recipesOf,
  underFakedTime,
} from './package/recipes.ts'
import { blocksOf } from './site/site.ts'

const test = realSuite('package')

const scratch = mkdtempSync(join(tmpdir(), 'samsa-package-'))
const clone = join(scratch, 'clone')
const project = createProject(join(scratch, 'project'))
const installed = join(project.folder, 'node_modules/samsa')
test.after(() => rmSync(scratch, { recursive: true, force: true }))

function assertOnlyThePackage(dir: string): void {
  const names = ['README.md', 'LICENSE', 'dist/licenses.txt']
  for (const file of names) assert.ok(existsSync(join(dir, file)), file)
  for (const file of ['tests', 'runtime']) assert.not.ok(existsSync(join(dir, file)), file)
  assert.equal(readdirSync(join(dir, 'examples')), ['check', 'prometheus'])
}

test('npm installs the package from the directory of a fresh clone, and from its packed file', async () => {
  await cloneInto(clone)
  await installAndTry('from-folder', clone)
  const file = (await project.npm('pack', clone, '--ignore-scripts')).at(-1)
  assert.ok(isBuildCurrent(clone), '`npm start` would use this build')
  await run('cp', ['-RP', `${clientFolder('frameworks')}/.`, project.folder])
  await project.npm('install', '--prefer-offline', `./${file}`)
  assertOnlyThePackage(installed)
})

test('the installed command starts a cluster, and Ctrl-C ends it', async () => {
  const args = ['start', '--port', '0', '--ephemeral', '--json']
  const samsa = join(project.folder, 'node_modules/.bin/samsa')
  const cluster = start(samsa, args, { cwd: project.folder })
  const ready = JSON.parse(await cluster.line(/"event":"ready"/)) as Record<string, string>
  assert.match(ready['bootstrap.servers']!, /^127\.0\.0\.1:\d+,127\.0\.0\.1:\d+,127\.0\.0\.1:\d+$/)
  assert.match(await (await fetch(ready['console']!)).text(), /console\.js/)
  cluster.child.kill('SIGINT')
  assert.is(await cluster.exited, 0)
  assert.is(cluster.lines.at(-1), '{"event":"stopped"}')
})

test('the installed command finds its files although Node preserves links', async () => {
  const links = ['--preserve-symlinks', '--preserve-symlinks-main']
  const lines = await project.node(...links, 'node_modules/.bin/samsa', '--version')
  assert.match(lines.join(), /^\d+\.\d+\.\d+$/)
})

test('an uncaught error of the kit prints no line of the package', () => {
  const { stderr } = runSync(process.execPath, [
    '-e',
    `require(${JSON.stringify(join(installed, 'dist/runtime/index.cjs'))}).startCluster({ brokers: 1 })
      .then((cluster) => setTimeout(() => cluster.node(7)))`,
  ])
  assert.match(stderr, /UserError: there is no node 7/)
  assert.not.match(stderr, 'dist')
})

test('the installed library starts a thread for a large compressed batch, and only then', async () => {
  const lines = await project.node(
    '-e',
    `process.on('worker', (worker) => worker.on('message', (done) => done?.batches && console.log('validated')))
    const { Kafka, CompressionTypes } = require('kafkajs')
    require('samsa').startCluster({ brokers: 1, topics: { logs: {} } }).then(async (cluster) => {
      const producer = new Kafka({ brokers: cluster.brokers, logLevel: 0 }).producer()
      await producer.connect()
      for (const bytes of [1000, 1000000]) {
        const messages = [{ value: Buffer.alloc(bytes) }]
        await producer.send({ topic: 'logs', compression: CompressionTypes.GZIP, messages })
        console.log(\`wrote \${bytes}\`)
      }
      await producer.disconnect()
      await cluster.close()
    })`,
  )
  assert.equal(lines, ['wrote 1000', 'validated', 'wrote 1000000'])
})

test('the installed command writes the playground', async () => {
  await project.npx('samsa', 'playground', 'site/index.html')
  const html = readFileSync(join(project.folder, 'site/index.html'), 'utf8')
  assert.match(html, 'These three Kafka nodes run in your browser')
})

test('all files that the bundles load are in the package', () => {
  const dir = join(installed, 'dist/runtime')
  const names = readdirSync(dir, { recursive: true, encoding: 'utf8' })
  const loaded = names
    .filter((name) => name.endsWith('.cjs') && !name.includes('code-cache'))
    .flatMap((name) => {
      const text = readFileSync(join(dir, name), 'utf8')
      const paths = text.matchAll(/require\(\s*"(\.[^"]+\.cjs)"\)/g)
      return Array.from(paths, ([, path]) => join(dir, name, '..', path!))
    })
  assert.ok(loaded.length > 100)
  for (const path of loaded) assert.ok(existsSync(path), path)
})

test('the installed daily commands work without their code cache, and then with it', async () => {
  await using cluster = await startCluster({ topics: { orders: {} } })
  const samsa = join(project.folder, 'node_modules/.bin/samsa')
  const commands = [
    ['produce orders book --compression zstd', /"orders"/],
    ['consume orders', /book/],
    ['topics', /"orders"/],
    ['configs topic orders --all', /retention\.ms/],
    ['nodes', /127\.0\.0\.1/],
    ['groups', /\[\]/],
    ['lag', /\[\]/],
    ['quotas', /\[\]/],
  ] as const
  for (const [line, expected] of [...commands, ...commands]) {
    const [name = '', ...rest] = line.split(' ')
    const args = [name, ...rest, '--json', '--bootstrap-server', cluster.bootstrapServers]
    assert.match((await run(samsa, args, { cwd: project.folder })).join('\n'), expected)
    assert.ok(existsSync(join(installed, 'dist/runtime/cli/code-cache', name)), name)
  }
})

test('a node whose heap is large from the start gets a code cache', async () => {
  project.write(
    'ballast.cjs',
    'globalThis.ballast = Array.from({ length: 3e6 }, (_, at) => ({ at }))',
  )
  const cache = join(scratch, 'large-heap')
  const env = {
    ...process.env,
    SAMSA_CACHE_DIR: cache,
    NODE_OPTIONS: `-r ${join(project.folder, 'ballast.cjs')}`,
  }
  const samsa = join(project.folder, 'node_modules/.bin/samsa')
  const { child, exited } = start(samsa, ['start', '--port', '0'], { cwd: scratch, env })
  try {
    await until(() => existsSync(join(cache, 'code-cache/start')))
  } finally {
    child.kill()
    await exited
  }
})

test('the installed scripts of Kafka work without their code cache, and then with it', async () => {
  await using cluster = await startCluster({ brokers: 1, topics: { orders: {} } })
  const samsa = join(project.folder, 'node_modules/.bin/samsa')
  const args = ['script', 'kafka-topics.sh', '--bootstrap-server', cluster.bootstrapServers]
  for (const isCached of [false, true]) {
    const cache = join(installed, 'dist/runtime/cli/code-cache/script-kafka-topics')
    assert.is(existsSync(cache), isCached)
    assert.equal(await run(samsa, [...args, '--list']), ['orders'])
  }
  assert.match((await run(samsa, [...args, '--version'])).join(), 'Samsa')
})

test('each command that the help lists as a daily one runs from their bundle', async () => {
  const samsa = join(project.folder, 'node_modules/.bin/samsa')
  const help = (await run(samsa, ['--help'])).join('\n')
  const section = help.slice(help.indexOf('Work with any'), help.indexOf('Other tools'))
  const names = [...section.matchAll(/^ {2}([a-z]+)/gm)].map(([, name]) => name)
  assert.ok(names.length >= 15)
  for (const name of names) assert.match(readFileSync(samsa, 'utf8'), `"${name}"`)
  assert.match((await run(samsa, ['completion', 'bash'])).join(), 'complete')
})

test('the package contains each codec that a cluster needs until its first record', async () => {
  project.write(
    'codecs.mjs',
    `import { startCluster } from 'samsa'
     globalThis.Function = new Proxy(Function, {
       construct: (real, args) => (console.log(args.at(-1)), new real(...args)),
     })
     const cluster = await startCluster()
     await cluster.produce('orders', [{ value: 'a book' }])
     await cluster.close()`,
  )
  assert.equal(await project.node('codecs.mjs'), [])
})

const startsOne = `
  startCluster({ brokers: 1 }).then(async (cluster) => {
    console.log(cluster.bootstrapServers)
    await cluster.close()
  })`

test('the library works from CommonJS and ES modules', async () => {
  project.write('try.cjs', `const { startCluster } = require('samsa')${startsOne}`)
  project.write('try.mjs', `import { startCluster } from 'samsa'${startsOne}`)
  for (const file of ['try.cjs', 'try.mjs']) {
    const lines = await project.node(file)
    assert.is(lines.length, 1)
    assert.match(lines[0]!, /^127\.0\.0\.1:\d+$/)
  }
})

test('on an older Node, the command and the library name the release that they need', async () => {
  project.write('old.cjs', `Object.defineProperty(process.versions, 'node', { value: '24.1.0' })`)
  for (const args of [
    ['node_modules/.bin/samsa', 'start'],
    ['-e', 'require("samsa")'],
  ]) {
    const running = run(process.execPath, ['-r', './old.cjs', ...args], { cwd: project.folder })
    assert.match(await running.then(String, String), /needs Node 26 or later, but .* is v24\.1\.0/)
  }
})

test('a process that loads the library in both ways has one instance of it', async () => {
  project.write(
    'both.mjs',
    `import { createRequire } from 'node:module'
     import * as imported from 'samsa'
     const require = createRequire(import.meta.url)
     const required = require('samsa')
     const same = Object.keys(required).every((name) => required[name] === imported[name])
     console.log(Object.keys(required).sort().join(), same)`,
  )
  const lines = await project.node('both.mjs')
  assert.equal(lines, ['UserError,checkApplication,startCluster,streamLogger true'])
})

const program = `
  import { type Cluster, type ClusterOptions, startCluster, streamLogger, UserError } from 'samsa'

  const options: ClusterOptions = { brokers: 1, log: streamLogger(process.stderr, { level: 'warn' }) }
  export async function servers(): Promise<string> {
    const cluster: Cluster = await startCluster(options)
    // @ts-expect-error it is text
    const count: number = cluster.bootstrapServers
    await cluster.close()
    return \`\${count}\`
  }
  export const refusal: Error = new UserError('no')
`

test('TypeScript finds the types with each way to resolve modules', async () => {
  for (const file of ['program.ts', 'program.mts']) project.write(file, program)
  const strict = [
    '--noEmit',
    '--strict',
    '--skipDefaultLibCheck',
    '--types',
    'node',
    '--target',
    'es2022',
  ]
  const older = join(project.folder, 'node_modules/typescript/bin/tsc')
  const newer = join(root, 'node_modules/typescript/bin/tsc')
  const node10 = ['--module', 'commonjs', '--moduleResolution', 'node10']
  const bundler = ['--module', 'esnext', '--moduleResolution', 'bundler']
  await project.node(older, ...strict, ...node10, 'program.ts')
  for (const tsc of [[newer, '--checkers', '1'], ...(repeats ? [[older]] : [])]) {
    await project.node(...tsc, ...strict, ...bundler, 'program.ts')
    await project.node(...tsc, ...strict, '--module', 'node16', 'program.ts', 'program.mts')
  }
})

/** Prints the help that an editor shows for each option of `hints.mts`. */
const hints = `
  const ts = require('typescript')
  const text = ts.sys.readFile('hints.mts')
  const service = ts.createLanguageService({
    ...ts.sys,
    useCaseSensitiveFileNames: () => true,
    getScriptFileNames: () => ['hints.mts'],
    getScriptVersion: () => '1',
    getScriptSnapshot: (file) => ts.ScriptSnapshot.fromString(ts.sys.readFile(file) ?? ''),
    getCompilationSettings: () => ({ strict: true, module: ts.ModuleKind.Node16 }),
    getDefaultLibFileName: ts.getDefaultLibFilePath,
  })
  for (const { index, 1: option } of text.matchAll(/(\\w+): /g)) {
    const { documentation } = service.getQuickInfoAtPosition('hints.mts', index)
    console.log(option + ': ' + ts.displayPartsToString(documentation))
  }
`

test('editors explain the options, also nested ones', async () => {
  project.write('hints.cjs', hints)
  project.write(
    'hints.mts',
    `import { startCluster } from 'samsa'
    const topic = 'orders'
    const cluster = await startCluster({ acls: [{ host: '*' }], topics: { [topic]: { records: [{ value: 1 }] } } })
    cluster.fault({ nth: 2 }, { silent: true })
    await cluster.until.ready({ timeoutMs: 1 })`,
  )
  const help = (await project.node('hints.cjs')).join('\n')
  for (const option of [
    'acls',
    'host',
    'topics',
    'records',
    'value',
    'nth',
    'silent',
    'timeoutMs',
  ]) {
    assert.match(help, new RegExp(`^${option}: \\w`, 'm'))
  }
})

/** Packs the installed package. @returns the file */
async function pack(): Promise<string> {
  await project.npm('pack', installed, '--ignore-scripts')
  const { version } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))
  return join(project.folder, `samsa-${version}.tgz`)
}

test('publint and Are the Types Wrong report no problems', async () => {
  assert.match((await project.npx('publint', installed, '--strict')).join('\n'), 'All good!')
  await project.npx('attw', await pack())
})

test('a colleague installs the committed file with npm ci, without scripts as in npm 12', async () => {
  const command = /^\$ npm (install .*\.tgz)$/m.exec(readFileSync(join(root, 'README.md'), 'utf8'))
  const own = createProject(join(scratch, 'packed'))
  const file = await pack()
  cpSync(file, join(own.folder, basename(file)))
  await own.npm(...command![1]!.split(' '), '--package-lock-only')
  const other = createProject(join(scratch, 'elsewhere/colleague'))
  cpSync(own.folder, other.folder, { recursive: true })
  for (const path of [own.folder, file]) rmSync(path, { recursive: true })
  await other.npm('ci', '--ignore-scripts')
  other.write('try.cjs', `const { startCluster } = require('samsa')${startsOne}`)
  assert.is((await other.node('try.cjs')).length, 1)
})

test('the links of the installed README lead to files of the package', () => {
  const readme = readFileSync(join(installed, 'README.md'), 'utf8')
  const paths = [...readme.matchAll(/\]\((?!https?:)([^)#]+)/g)].map(([, path]) => path!)
  assert.ok(paths.length > 5)
  for (const path of paths) assert.ok(existsSync(join(installed, path)), path)
})

const vitest = 'node_modules/vitest/vitest.mjs'
const pages = ['README.md', 'docs/guide/testing.md', 'docs/guide/test-runners.md']
const recipes = new Map(pages.flatMap((page) => [...recipesOf(page)]))

const shown = new Set<string>()

/** Writes examples of the manual into the project. */
function asShown(...names: string[]): string[] {
  for (const name of names) {
    const code = recipes.get(name)
    assert.ok(code, `the manual shows no ${name}`)
    project.write(name, code!)
    shown.add(name)
  }
  return names
}

test('node:test and Mocha run the manual’s examples, also with fake timers', async () => {
  project.write('faked-time.cjs', underFakedTime)
  project.write('faked.test.mjs', fakedByNode)
  const files = ['lost-response', 'billing', 'orders', 'releases'].map((name) => `${name}.test.mjs`)
  await project.node('--test', ...asShown(...files), 'faked.test.mjs')
  await project.npx('mocha', '--timeout', '30000', ...asShown('orders.mocha.mjs'))
})

test('Vitest runs the manual’s example with @platformatic/kafka, also with fake timers', async () => {
  project.write('faked.spec.mjs', fakedByVitest)
  project.link('@platformatic/kafka', peersFolder)
  await project.node(vitest, 'run', ...asShown('orders.spec.ts'))
  await project.npx('vitest', 'run', 'faked.spec.mjs')
})

test('Jest runs the manual’s example with its defaults, also with fake timers', async () => {
  project.write('faked.test.js', fakedByJest)
  project.link('@confluentinc/kafka-javascript', clientFolder('confluent_node'))
  await project.npx('jest', '--runTestsByPath', ...asShown('orders.test.js'), 'faked.test.js')
})

const logsInByToken = `
  async function logIn() {
    const cluster = await startCluster({ brokers: 1, security: 'SASL_SSL', saslMechanism: 'OAUTHBEARER' })
    const admin = new Kafka({ ...cluster.access().kafkajs, connectionTimeout: 10000 }).admin()
    await admin.describeCluster()
    await admin.disconnect()
    await cluster.close()
  }
`

test('signed tokens are verified from CommonJS, from ES modules and in Jest', async () => {
  const required = `const { startCluster } = require('samsa'), { Kafka } = require('kafkajs')${logsInByToken}`
  project.write('token.cjs', `${required}logIn()`)
  project.write(
    'token.mjs',
    `import { startCluster } from 'samsa'; import { Kafka } from 'kafkajs'${logsInByToken}logIn()`,
  )
  project.write('token.test.js', `${required}test('a login', logIn, 60000)`)
  await project.node('token.cjs')
  await project.node('token.mjs')
  await project.npx('jest', '--runTestsByPath', 'token.test.js')
})

const usesConsole = `
  async function useConsole() {
    const cluster = await startCluster({ brokers: 1, console: true, topics: { orders: {} } })
    const post = { method: 'POST', headers: { 'content-type': 'application/json' } }
    for (const [path, init] of [['/console.js'], ['/metrics'], ['/api/topicList', post]]) {
      const response = await fetch(cluster.consoleUrl + path, init)
      const text = await response.text()
      if (!response.ok) throw new Error(path + ': ' + text)
    }
    await cluster.close()
  }
`

test('the console and the metrics are served from ES modules and in Jest', async () => {
  project.write('console.mjs', `import { startCluster } from 'samsa'${usesConsole}useConsole()`)
  project.write(
    'console.test.js',
    `const { startCluster } = require('samsa')${usesConsole}test('the console', useConsole, 60000)`,
  )
  await project.node('console.mjs')
  await project.npx('jest', '--runTestsByPath', 'console.test.js')
})

const usesSchemas = `
  async function useSchemas() {
    const schemas = {
      avro: { type: 'record', name: 'Order', fields: [{ name: 'item', type: 'string' }] },
      protobuf: 'syntax = "proto3"; message Order { string item = 1; }',
      json: { type: 'object', properties: { item: { type: 'string', pattern: 'book' } } },
    }
    const cluster = await startCluster({ brokers: 1, schemas })
    for (const subject of Object.keys(schemas)) {
      await cluster.produce(subject, [{ value: { item: 'a book' } }], { subject })
      const [record] = await cluster.records(subject)
      if (record.value[0] !== 0 || record.json().item !== 'a book') throw new Error(subject)
    }
    const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"schema":"{"}' }
    const { status } = await fetch(cluster.schemaRegistryUrl + '/subjects/broken/versions', post)
    if (status !== 422) throw new Error('a broken schema gives ' + status)
    await cluster.close()
  }
`

test('the Schema Registry and its formats work from ES modules and in Jest', async () => {
  project.write('schemas.mjs', `import { startCluster } from 'samsa'${usesSchemas}useSchemas()`)
  project.write(
    'schemas.test.js',
    `const { startCluster } = require('samsa')${usesSchemas}test('schemas', useSchemas, 60000)`,
  )
  await project.node('schemas.mjs')
  await project.npx('jest', '--runTestsByPath', 'schemas.test.js')
})

test('Jest may reset its modules before the parts of the library are loaded', async () => {
  project.write(
    'reset.test.js',
    `const { startCluster } = require('samsa')${usesSchemas}test('schemas', useSchemas, 60000)
    test('an older release', async () => {
      const cluster = await startCluster({ brokers: 1, kafkaVersion: '3.9' })
      await cluster.produce('orders', [{ value: 'a book' }])
      await cluster.close()
    }, 60000)`,
  )
  await project.npx('jest', '--resetModules', '--runTestsByPath', 'reset.test.js')
})

test('ts-jest needs no settings either', async () => {
  project.write('typed.test.ts', byTsJest)
  await project.npx('jest', '--preset', 'ts-jest', '--runTestsByPath', 'typed.test.ts')
})

test('Vitest and Jest start one cluster for all test files', async () => {
  const [setup] = asShown('kafka.setup.mjs')
  for (const name of ['one', 'two']) project.write(`shared-${name}.test.js`, ofSharedCluster)
  const settings = { globalSetup: `./${setup}`, globals: true, include: ['shared-*.test.js'] }
  project.write('shared.config.mjs', `export default { test: ${JSON.stringify(settings)} }`)
  await project.npx('vitest', 'run', '--config', 'shared.config.mjs')
  await project.npx('jest', '--globalSetup', `./${setup}`, 'shared-')
})

test('NestJS runs the manual’s example with the runners of its new projects', async () => {
  for (const [file, text] of Object.entries(nestFiles)) project.write(file, text)
  asShown('orders.e2e-spec.ts')
  await project.npx('vitest', 'run', '--config', 'vitest.config.e2e.mts')
  // NestJS consists of ES modules.
  const jest = ['--experimental-vm-modules', 'node_modules/jest/bin/jest.js']
  await project.node(...jest, '--config', 'jest-e2e.json')
})

if (repeats)
  test('the library works where Jest and Vitest imitate a browser', async () => {
    const web = createProject(join(scratch, 'web'))
    await web.npm('install', 'jest', 'jest-environment-jsdom')
    for (const name of ['samsa', 'kafkajs']) web.link(name, project.folder)
    web.write('jsdom.test.js', underJsdom)
    await web.npx('jest', '--env', 'jsdom', '--testTimeout', '60000')
    project.link('jsdom', web.folder)
    project.write('jsdom.test.js', underJsdom)
    const options = ['--globals', '--environment', 'jsdom', '--testTimeout', '60000']
    await project.npx('vitest', 'run', ...options, 'jsdom.test.js')
  })

test('the manual shows no example that was not run here', () => {
  assert.equal([...recipes.keys()].sort(), [...shown].sort())
})

/** @returns the directory of the installed package */
async function installAndTry(name: string, source: string): Promise<string> {
  const other = createProject(join(scratch, name))
  await other.npm('install', source)
  const command = join(other.folder, 'node_modules/.bin/samsa')
  assert.match((await run(command, ['--version'])).join(), /^\d+\.\d+\.\d+$/)
  other.write('try.cjs', `const { startCluster } = require('samsa')${startsOne}`)
  assert.is((await other.node('try.cjs')).length, 1)
  return join(other.folder, 'node_modules/samsa')
}

// This repeats the build of the first test, with the same script `prepare`.
if (repeats) {
  test('npm installs the package from a git repository, and builds it there', async () => {
    assertOnlyThePackage(await installAndTry('from-git', `git+file://${clone}`))
  })

  test("the manual's commands install the package without a registry, and find its alerts", async () => {
    const [pack = '', install = ''] = blocksOf('setup', 'Installing the command')
    const [copy = ''] = blocksOf('setup', 'Three machines').filter((text) => /alerts/.test(text))
    await run('sh', ['-euc', pack], { cwd: clone })
    const server = createProject(join(scratch, 'server')).folder
    // With an empty cache, npm fails if it needs any other package.
    const env = { npm_config_prefix: server, npm_config_cache: join(server, 'cache') }
    await run('sh', ['-euc', install], { cwd: clone, env })
    const samsa = join(server, 'bin/samsa')
    const roundTrip = `${samsa} produce orders book --compression zstd && ${samsa} consume orders`
    const said = await run(samsa, ['run', '--', 'sh', '-c', roundTrip], { cwd: server })
    assert.is(said.at(-1), 'book')
    await run(samsa, ['init', 'a', 'b', 'c'], { cwd: server })
    await run('sh', ['-euc', copy], { cwd: server, env })
    assert.ok(existsSync(join(server, 'prometheus/dashboard.json')))
  })
}

// The first test has run `npm ci` in the clone, as the first step of the image does.
addImageTests(test, clone)

if (skipUnless('git', 'frameworks', 'confluent-node', 'platformatic-kafka')) test.run()
