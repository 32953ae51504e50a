/** The manual's recipes for JavaScript leave no cluster behind, in a watch mode or after a signal. */
import { cpSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { temporaryFolder } from '../support/folders.ts'
import { eventually, NEVER_MS } from '../support/hang.ts'
import { clientFolder, skipUnless } from '../support/peers.ts'
import { root, run, start } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { builtClone, createProject } from './package/project.ts'
import { recipesOf } from './package/recipes.ts'

const test = realSuite('the end of a test runner')
const project = createProject(temporaryFolder())
const recipes = recipesOf('docs/guide/test-runners.md')
/** It lies outside the project, so that no watch mode sees it. */
const scratch = temporaryFolder()
const notes = join(scratch, 'brokers')

test.before(async () => {
  await run('cp', ['-RP', `${clientFolder('frameworks')}/.`, project.folder])
  const [from, installed] = [await builtClone(), join(project.folder, 'node_modules/samsa')]
  for (const name of ['dist', 'package.json'])
    cpSync(join(from, name), join(installed, name), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(installed, 'node_modules'))
})
test.before.each(() => rmSync(notes, { force: true }))

const runner = (command: string) =>
  start(process.execPath, command.split(' '), {
    cwd: project.folder,
    env: { TMPDIR: scratch, NO_COLOR: '1' },
  })

const noting = (brokers: string) => `
  const fs = process.getBuiltinModule('fs')
  fs.appendFileSync('${notes}', ${brokers} + '\\n')`

/** @returns a port of the cluster of each run so far */
function untilRuns(count: number): Promise<number[]> {
  const ports = async () =>
    readFileSync(notes, 'utf8')
      .match(/\d+(?=\n)/g)
      ?.map(Number) ?? []
  return eventually(`run ${count}`, ports, ({ length }) => length >= count)
}

const isOpen = (port = 0) =>
  new Promise<boolean>((resolve) => {
    const socket = connect(port, '127.0.0.1', () => socket.destroy())
    socket.on('error', () => {}).on('close', (hasFailed) => resolve(!hasFailed))
  })

const untilClosed = (port = 0) =>
  eventually(
    'the end of the cluster',
    () => isOpen(port),
    (open) => !open,
  )

/** Each command runs its file in another process. A memory limit makes Jest do so for a single file. */
const commands = {
  'orders.test.mjs': '--test',
  'orders.spec.ts': `node_modules/.bin/vitest run --testTimeout ${NEVER_MS} --hookTimeout ${NEVER_MS}`,
  'orders.test.js': `node_modules/.bin/jest --config {"workerIdleMemoryLimit":"2GB"} --testTimeout ${NEVER_MS}`,
  'orders.mocha.mjs': 'node_modules/.bin/mocha --parallel --jobs 2 --timeout 0',
}

/** Keeps the hooks of a recipe. Its test lasts until the notes are removed. */
function withWaitingTest(recipe: string): string {
  const body = `${noting('cluster.bootstrapServers')}
    while (fs.existsSync('${notes}')) await new Promise((resolve) => setTimeout(resolve, 50))`
  return recipe
    .replace(/^.*'(kafkajs|@.*)'\)?\n/gm, '')
    .replace(/^( *)(test|it)\(.*?^\1}\)/ms, `$2('waits', async () => {${body}})`)
}

for (const [file, command] of Object.entries(commands))
  for (const signal of ['SIGINT', 'SIGKILL'] as const)
    test(`the cluster of ${file} ends if only the runner gets ${signal}`, async () => {
      project.write(file, withWaitingTest(String(recipes.get(file))))
      const { child, exited, errors } = runner(`${command} ${file}`)
      const [port] = await Promise.race([untilRuns(1), exited.then(() => [])])
      assert.ok(port && (await isOpen(port)), errors.join('\n'))
      child.kill(signal)
      rmSync(notes)
      await untilClosed(port)
    })

test('in the watch mode of Jest, the global setup keeps only the latest cluster', async () => {
  project.write('kafka.setup.mjs', String(recipes.get('kafka.setup.mjs')))
  const text = `test('notes', () => {${noting('process.env.KAFKA_BROKERS')}})`
  project.write('watched.test.js', text)
  const jest = runner('node_modules/.bin/jest --watchAll --globalSetup ./kafka.setup.mjs watched')
  await untilRuns(1)
  // Jest ignores a change during a run.
  const change = async () => {
    project.write('watched.test.js', text)
    return readFileSync(notes, 'utf8').split('\n').length > 2
  }
  await eventually('a second run', change, Boolean)
  const ports = await untilRuns(2)
  assert.not.ok(await isOpen(ports[0]))
  jest.child.kill('SIGKILL')
  await untilClosed(ports.at(-1))
})

if (skipUnless('frameworks')) test.run()
