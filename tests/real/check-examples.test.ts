/** Runs the commands of `docs/guide/check.md` in copies of `examples/check/`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { skipUnless } from '../support/peers.ts'
import { freePorts } from '../support/ports.ts'
import { startPostgres } from '../support/postgres.ts'
import { root } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { exampleIn } from './support/examples.ts'

const test = realSuite('the examples of samsa check')

const read = (path: string) => readFileSync(join(root, path), 'utf8')
const guide = read('docs/guide/check.md')

/** Runs the guide's command that ends with this file. The output ends with the exit code. */
async function check(file: string, env: NodeJS.ProcessEnv = {}, edit?: string): Promise<string> {
  const command = guide.match(/(?<=^\$ npx )samsa check .*/gm)?.find((each) => each.endsWith(file))
  assert.ok(command, `the guide has no command for ${file}`)
  const run = exampleIn('check', { ...env, REPOSITORY: root })
  await run('ln -s "$REPOSITORY/node_modules" .')
  if (edit !== undefined) await run(`sed -i.old '${edit}' ${file}`)
  return run(`${command} 2>&1; echo "exit code $?"`)
}

function assertHas(output: string, ...patterns: RegExp[]): void {
  for (const pattern of patterns) assert.match(output, pattern, `no ${pattern} in:\n${output}`)
}

test('the guide shows the setup files as they are', () => {
  for (const name of ['orders.yaml', 'outbox.yaml']) {
    assert.match(guide, `# ${name}\n${read(`examples/check/${name}`)}\`\`\``)
  }
})

if (skipUnless('postgresql', 'curl')) {
  // A search mostly waits, so all four run at once.
  test('the faulty services lose records, and the corrected ones pass', async () => {
    const postgres = await startPostgres()
    const ownDatabaseAndPort = async (name: string) => ({
      DATABASE_URL: await postgres.createDatabase(name),
      PORT: String((await freePorts(1))[0]),
    })
    const [billing, awaited, dualWrite, outbox] = await Promise.all([
      check('billing.js'),
      check('billing.js', {}, 's/producer.send/await &/'),
      ownDatabaseAndPort('dual_write').then((env) => check('dual-write.js', env)),
      ownDatabaseAndPort('outbox').then((env) => check('outbox.yaml', env)),
    ]).finally(postgres.stop)

    assertHas(billing, /^LOST .* in invoices/m, /billing commits offset/, /exit code 1$/)
    assertHas(awaited, /passed/i, /exit code 0$/)
    assertHas(dualWrite, /^LOST .*\bo[1-4]\b/m, /exit code 1$/)
    assertHas(outbox, /passed/i, /DATABASE_URL/, /exit code 0$/)
    for (const output of [dualWrite, outbox]) assert.not.match(output, postgres.password)
  })
}

test.run()
