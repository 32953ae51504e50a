/** Runs the quick tests of the Python package on its sources. `wheel.test.ts` runs all of them on the wheel. */
import { delimiter, join } from 'node:path'
import * as assert from 'uvu/assert'
import { HANG_MS } from '../support/hang.ts'
import { skipUnless } from '../support/peers.ts'
import { root } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { exampleIn, pythonPath } from './support/examples.ts'
import { afterMove } from './support/moving.ts'

const test = realSuite('the plug-in for pytest')

const project = () =>
  exampleIn('python', {
    PYTHONPATH: [join(root, 'packages/python'), pythonPath('python', 'pytest')].join(delimiter),
    PYTEST_PLUGINS: 'samsa.plugin',
    SAMSA: 'samsa',
    MOVED: afterMove('test_moved.py'),
    SAMSA_WAIT_TIMEOUT_MS: String(HANG_MS),
  })

test('the example starts its clusters, or takes that of samsa run', async () => {
  const run = project()
  assert.match(await run('python3 -m pytest'), /\b2 passed/)
  const unmarked = 'python3 -m pytest -m "not samsa"'
  assert.match(await run(`SAMSA=missing samsa run --control -- ${unmarked}`), /\b1 passed/)
  assert.match(await run(`SAMSA=missing ${unmarked}`, 'fails'), 'SAMSA names missing')
})

test('it sends the token of the control port, and passes no password as an argument', async () => {
  const script = [
    'import samsa',
    'cluster = samsa.start_cluster(brokers=1, config={"ssl.keystore.password": "sesame"})',
    'print(len(cluster.brokers), cluster._process._child.args[-1])',
  ]
  const command = `SAMSA_CONTROL_TOKEN=a-token-of-our-own python3 -c '${script.join('; ')}'`
  assert.match(await project()(command), /^1 --config-variable=SAMSA_SECRET_1$/m)
})

test('a fixture that has left its container gets one broker', async () => {
  const command = 'printenv MOVED > test_moved.py && python3 -m pytest test_moved.py'
  assert.match(await project()(command), /\b1 passed/)
})

test('the client controls a cluster, an unmet fault fails, and a fork keeps no cluster alive', async () => {
  const run = project()
  await run(`rm pyproject.toml && cp '${root}'tests/real/python/*.py .`)
  const quick = '(test_client and not WholeCluster) or unmet or kill or default_brokers'
  const files = 'test_client.py test_options.py test_lifetime.py'
  assert.match(await run(`python3 -m pytest ${files} -k '${quick}'`), /\b20 passed/)
})

if (skipUnless('python-clients', 'pytest')) test.run()
