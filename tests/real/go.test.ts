/**
 * The module for Go, in projects outside the checkout, with the examples of its manual. A command ends only
 * when its clusters have ended, so a cluster that stays behind fails its test.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { temporaryFolder } from '../support/folders.ts'
import { clientFolder, skipUnless } from '../support/peers.ts'
import { root } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { repeats } from '../support/run.ts'
import { builtClone, installedClone } from './package/project.ts'
import { exampleIn } from './support/examples.ts'
import { afterMove } from './support/moving.ts'

const test = realSuite('the module for Go')

const textOf = (page: string) => readFileSync(join(root, 'docs', page), 'utf8')
const blocks = textOf('guide/go.md').matchAll(/^```\w+\n(.*?)^```/gms)
const [main, install, ...snippets] = Array.from(blocks, ([, code]) => code!)
const MANUAL = `package orders
import ("context"; "log"; "os"; "testing"; "time")
import ("github.com/twmb/franz-go/pkg/kgo"; "github.com/twmb/franz-go/pkg/sasl/plain")
${[main, ...snippets].join('\n')}`

const fixtures = `'${root}'/tests/real/go`
const installFrom = (clone: string) => install!.trim().replace('../samsa', `'${clone}'`)
const compile = 'go test -vet off -c -o tests'
const resultsIn = (output: string, result: 'PASS' | 'FAIL') =>
  Array.from(output.matchAll(RegExp(`--- ${result}: (\\S+)`, 'g')), ([, name]) => name).filter(
    (name) => !name!.includes('samsa-waits'),
  )

/** A project that has no dependency but the module. */
async function plainProject(clone = root) {
  const TMPDIR = temporaryFolder()
  const run = exampleIn('go', { TMPDIR })
  await run(`set -e; rm go.* *.go; printf 'module orders\\n\\ngo 1.27\\n' > go.mod
    cp ${fixtures}/scenarios_test.go ${fixtures}/records.json ${fixtures}/setup.yaml .
    ${installFrom(clone)}`)
  return { run, dirsLeft: () => readdirSync(TMPDIR).filter((name) => name.startsWith('samsa')) }
}

test('a cluster lives until Close or the end of the process, and leaves nothing behind', async () => {
  const { run, dirsLeft } = await plainProject()
  assert.match(await run(`go mod tidy && ${compile} && cat go.mod`), /^go 1\.27$/m)

  const output = await run(`./tests -test.v -test.run 'Broker|Garbage|Records|Option'`)
  assert.is(resultsIn(output, 'PASS').length, 10, output)
  assert.match(output, /has not started .*: unknown option '--brokrs' \(Did you mean --brokers/)

  const turns = './tests -test.run Turns -test.parallel 2 -test.timeout 2m'
  assert.is(
    await run(`samsa run --control --brokers 1 -- sh -c '${turns} & ${turns}; wait'`),
    'PASS\nPASS',
  )

  const unmet = await run('./tests -test.run Unmet', 'fails')
  assert.match(unmet, 'no request met the fault')
  const failed = ['', '/own', '/reset'].map((name) => `TestFailsForAnUnmetFault${name}`)
  assert.equal(resultsIn(unmet, 'FAIL'), failed)

  assert.match(await run('./tests -test.run Kill; echo "exit $?"'), 'exit 137')
  assert.equal(dirsLeft(), [])
})

test('the examples of the manual pass, print nothing, and take the cluster of samsa run', async () => {
  const run = exampleIn('go', { MANUAL })
  // Go has already compiled the release of franz-go that these files name.
  await run(`set -e; cp '${clientFolder('go')}'/go.* ${fixtures}/certificate_test.go .
    printenv MANUAL > manual_test.go; ${installFrom(root)}; ${compile}`)
  // Samsa warns of a dead broker and of a closed connection.
  const withWarnings = `'Died|Lost'`
  assert.is(await run(`./tests -test.skip ${withWarnings}`), 'PASS')
  assert.not.match(await run(`./tests -test.run ${withWarnings}`), /warning|"level":[56]0/)

  const shared =
    'SAMSA_CONTROL_TOKEN=a-token-of-our-own SAMSA=missing samsa run --control --brokers 1 --security SSL --acls --topic orders'
  assert.is(await run(`${shared} -- ./tests -test.run Certificate`), 'PASS')
  assert.match(await run('SAMSA=missing ./tests', 'fails'), 'SAMSA names missing')
})

test('a package that has left its container finds the broker from TestMain', async () => {
  const MOVED = `${afterMove('moved_test.go')}
func TestThereIsAnAddress(t *testing.T) { t.Log("at", address) }`
  const run = exampleIn('go', { MOVED })
  assert.match(textOf('guide/moving.md'), install!)
  await run(`set -e; rm go.* *.go; printf 'module orders\\n\\ngo 1.27\\n' > go.mod
    printenv MOVED > moved_test.go; ${installFrom(root)}; ${compile}`)
  assert.match(await run('./tests -test.v'), /at 127\.0\.0\.1:\d+\n--- PASS/)
})

if (repeats) {
  const oneTest = './tests -test.run OneBroker'
  const withOnlyNode = `mkdir -p path; ln -sf '${process.execPath}' path/node; PATH=$PWD/path`

  test('the module runs its clone, also from vendor/ and with -trimpath', async () => {
    const { run } = await plainProject(await builtClone())
    for (const build of [compile, `${compile} -trimpath`, `go mod vendor && ${compile}`])
      assert.is(await run(`${build} && ${withOnlyNode} ${oneTest}`), 'PASS')

    const needs = 'Samsa needs Node 26 or later, but'
    assert.match(await run(`PATH=/missing ${oneTest}`, 'fails'), `${needs} there is none`)
    const oldNode = `mkdir old; printf '#!/bin/sh\\necho v24.1.0' > old/node; chmod +x old/node`
    assert.match(await run(`${oldNode}; PATH=$PWD/old ${oneTest}`, 'fails'), 'node is v24.1.0')
  })

  test('the advice for a clone that is not built, and for a missing samsa, works', async () => {
    const clone = await installedClone()
    const { run } = await plainProject(clone)
    const moved = await run(
      `${compile} && mv '${clone}/node_modules' . && ${withOnlyNode} ${oneTest}`,
      'fails',
    )
    assert.match(moved, `run \`npm ci\` in ${clone}`)

    await run(`mv node_modules '${clone}' && cp -R '${clone}/packages/go' copy &&
      go mod edit -replace samsa.test/samsa=./copy && ${compile}`)
    const adviceIn = (text: string) => /`(npm pack .*?)` and then `(.*?)`/.exec(text)!.slice(1)
    const advice = adviceIn(await run(`${withOnlyNode} ${oneTest}`, 'fails'))
    assert.equal(advice, adviceIn(textOf('reference/control-api.md')))
    const prefix = temporaryFolder()
    const commands = advice.join(' && ').replace('../samsa', `'${clone}'`)
    await run(`export npm_config_prefix='${prefix}'; ${commands}`)
    assert.is(await run(`${withOnlyNode}:'${prefix}/bin' ${oneTest}`), 'PASS')
    assert.match(await run(`PATH='${prefix}/bin' ${oneTest}`, 'fails'), 'Samsa needs Node')
  })

  test('the example passes with its own go.mod, and go vet finds nothing', async () => {
    const run = exampleIn('go')
    const output = await run(
      `${installFrom(root)} && go vet . samsa.test/samsa && go test -count 1`,
    )
    assert.match(output, /^ok/m)
  })
}

if (skipUnless('go', 'go-clients')) test.run()
