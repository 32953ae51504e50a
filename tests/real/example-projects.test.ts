/** Runs the example projects with their own build tools, which fetch what the projects name. */
import * as assert from 'uvu/assert'
import { skipOneUnless } from '../support/peers.ts'
import { exampleIn } from './support/examples.ts'
import { realSuite } from './support/real-suite.ts'

const test = realSuite('the example projects')

if (skipOneUnless('pytest', ['pytest']))
  test('pytest passes in two processes, and refuses to share the cluster of samsa run', async () => {
    const run = exampleIn('python')
    await run('python3 -m venv .venv && .venv/bin/pip install -r requirements.txt pytest-xdist')
    assert.match(await run('.venv/bin/pytest -n 2'), '2 passed')
    const withoutSlash = `def test_path(samsa): assert samsa.post("reset") == samsa.post("/reset")`
    assert.match(
      await run(`echo '${withoutSlash}' > path.py && .venv/bin/pytest path.py`),
      '1 passed',
    )
    const shared = await run('samsa run --control -- .venv/bin/pytest -n 2', 'fails')
    assert.match(shared, 'run pytest -n without samsa run')
  })

if (skipOneUnless('go test', ['go']))
  test('go test passes', async () => {
    assert.match(await exampleIn('go')('go test -count 1'), /^ok/m)
  })

if (skipOneUnless('mvn test', ['javac']))
  test('mvn test passes', async () => {
    assert.match(await exampleIn('java')('mvn --batch-mode test'), 'Tests run: 2, Failures: 0')
  })

test.run()
