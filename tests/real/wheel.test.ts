/** Builds the wheel, and uses it in an empty environment outside the checkout. */
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import * as assert from 'uvu/assert'
import { temporaryFolder } from '../support/folders.ts'
import { HANG_MS } from '../support/hang.ts'
import { skipUnless } from '../support/peers.ts'
import { endOf, root, run, start } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { builtClone } from './package/project.ts'

const test = realSuite('the wheel')
const home = temporaryFolder()
const bin = join(home, 'an environment/bin')
const ofNode = join(home, 'node')
const example = join(home, 'example')
let wheel = ''

/** Only the environment and Node are on the PATH, so there is neither npm nor a compiler. */
async function shell(command: string, { cwd = example, code = 0, node = ofNode } = {}) {
  const PATH = [bin, node].join(delimiter)
  const env = { PATH, NODE_PATH: '', NO_COLOR: '1', SAMSA_WAIT_TIMEOUT_MS: String(HANG_MS) }
  const program = start('/bin/sh', ['-c', command], { cwd, env, input: '' })
  const ended = await endOf(program)
  const output = [...program.lines, ...program.errors].join('\n')
  assert.is(ended, code, output)
  return output
}

function dirWith(files: Record<string, string>): string {
  const dir = temporaryFolder()
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(dir, name), text, { mode: 0o755 })
  return dir
}

test.before(async () => {
  const building = ['--prefix', await builtClone(), 'run', 'wheel']
  wheel = String((await run('npm', building, { cwd: home })).at(-1))
  assert.is(dirname(wheel), home)
  await run('python3', ['-m', 'venv', dirname(bin)])
  mkdirSync(ofNode)
  symlinkSync(process.execPath, join(ofNode, 'node'))
  cpSync(join(root, 'examples/python'), example, { recursive: true })
  await shell(`pip install '${wheel}' -r requirements.txt`)
})

test('the example passes, also in two processes, which refuse to share a cluster', async () => {
  assert.match(await shell('pytest'), '2 passed')
  await shell('pip install pytest-xdist kafka-python aiokafka mypy')
  assert.match(await shell('pytest -n 2'), '2 passed')
  const shared = await shell('samsa run --control -- pytest -n 2', { code: 1 })
  assert.match(shared, 'run pytest -n without samsa run')
})

for (const name of ['client', 'options', 'secured', 'lifetime'].map((each) => `test_${each}.py`))
  test(`${name} passes`, async () => {
    const cwd = dirWith({ [name]: readFileSync(join(root, 'tests/real/python', name), 'utf8') })
    await shell('pytest', { cwd })
  })

test('the examples of the manual pass, also with the login of samsa run', async () => {
  const page = readFileSync(join(root, 'docs/guide/python.md'), 'utf8')
  const blocks = (language: string) =>
    Array.from(
      page.matchAll(new RegExp(`^\`{3}${language}\n(.*?)^\`{3}`, 'gms')),
      ([, code]) => code,
    ).join('\n')
  const cwd = dirWith({ 'test_manual.py': blocks('python'), 'pyproject.toml': blocks('toml') })
  assert.match(await shell('pytest', { cwd }), '4 passed')
  const secured = 'SAMSA=missing samsa run --control --security SASL_SSL -- pytest -m "not samsa"'
  assert.match(await shell(secured, { cwd }), '2 passed')
})

test('the command has its console, its codecs and its exit code', async () => {
  const script = `
    echo hello | samsa produce orders --compression zstd && samsa consume orders
    python -c "import urllib.request as http; print(http.urlopen('$SAMSA_CONSOLE').read())"
    exit 7`
  const cwd = dirWith({ script })
  const output = await shell('samsa run -b 1 --topic orders --console 0 -- /bin/sh script', {
    cwd,
    code: 7,
  })
  assert.match(output, /hello.*<html/s)
})

test('mypy accepts the package, and finds a wrong option in a test', async () => {
  const cwd = dirWith({ 'wrong.py': 'import samsa\nsamsa.start_cluster(brokers="3")' })
  assert.match(await shell('mypy wrong.py', { cwd, code: 1 }), 'expected "int"')
  await shell(`mypy --strict '${join(root, 'packages/python/samsa')}'`, { cwd })
})

test('without a fitting Node, the error names the extra, and the extra helps', async () => {
  const [none, old] = [dirWith({}), dirWith({ node: '#!/bin/sh\necho v18.19.0' })]
  assert.match(await shell('pytest', { node: none, code: 1 }), /none on the PATH.*\[node]/)
  assert.match(await shell('samsa --version', { node: old, code: 1 }), /^samsa: .* is v18.19.0;/)
  await shell(`pip install '${wheel}[node]'`)
  for (const node of [none, old]) assert.match(await shell('pytest', { node }), '2 passed')
})

if (skipUnless('pytest')) test.run()
