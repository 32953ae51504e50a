/** `npm run soak`: installs the programs, and runs `play.ts` in namespaces that end with it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command, Option } from 'commander'
import { countOption } from '../../cli/arguments/options.ts'
import { describeCommit } from '../support/commit.ts'
import { eventually } from '../support/hang.ts'
import { hasHosts } from '../support/hosts.ts'
import { skipUnless } from '../support/peers.ts'
import { root } from '../support/processes.ts'
import { faults } from './faults.ts'
import { BUGS, installPrograms } from './packages.ts'
import type { Plan } from './report.ts'
import { removeCgroup } from './site/disk.ts'

const program = new Command('npm run soak --')
  .description(
    'Runs the cluster of samsa init under load and faults, and checks what its clients have seen.',
  )
  .option('--minutes <number>', 'how long faults are drawn', countOption(1, 360), 60)
  .option('--seed <number>', 'decides the faults', countOption(0, 2 ** 30), 1)
  .addOption(new Option('--faults <names...>', 'draw only these').choices(Object.keys(faults)))
  .option('--no-upgrades', 'leave out the upgrades from 0.7 and the rollback')
  .addOption(
    new Option('--bug <kind>', 'run a copy of the last commit with this bug').choices(
      Object.keys(BUGS),
    ),
  )
  .option('--nats-server <file>', 'default: the release in tests/bench/load/go.mod')
  .option('--node <file>', 'the Node that runs Samsa', process.execPath)
  .option('--json', 'print the result as JSON')
  .addHelpText(
    'after',
    `
It needs root on Linux, 10 GB in the temporary directory, and the programs of tests/support/peers/install.sh.
docs/operate/soak.md has the method. For a first look:
  $ npm run soak -- --minutes 3 --no-upgrades`,
  )
  .parse()
const options = program.opts()
process.env['PATH'] += ':/usr/sbin'
if (!hasHosts() || !skipUnless('go', 'java', 'java-clients', 'python-clients')) process.exit(2)
for (const file of [options['natsServer'], options['node']])
  if (file && !existsSync(file)) program.error(`error: ${file} does not exist`)

const dir = mkdtempSync(join(tmpdir(), 'samsa-soak-'))
chmodSync(dir, 0o755)
process.on('exit', (code) => {
  const kept = code === 1 ? /\.(log|json|svg|img)$/ : /\.(log|json|svg)$/
  for (const name of readdirSync(dir).filter((each) => !kept.test(each)))
    rmSync(join(dir, name), { recursive: true })
  console.error(`The logs and results are in ${dir}`)
})
const { minutes, seed, upgrades, bug, natsServer, node, json = false } = options
const names = options['faults'] ?? Object.keys(faults)
const commit = describeCommit() + (bug ? ` with the bug ${bug}` : '')
console.error(`Building and installing the programs in ${dir}`)
await installPrograms(dir, { bug, natsServer, node, upgrades })

const plan: Plan = { folder: dir, commit, minutes, seed, names, upgrades, json }
const isolated = ['unshare', '--net', '--mount', '--pid', '--mount-proc', '--kill-child']
const play = [
  process.execPath,
  '--import',
  'tsx/esm',
  join(root, 'tests/soak/play.ts'),
  JSON.stringify(plan),
]
const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...isolated, ...play], { stdio: 'inherit' })
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.on(signal, () => child.kill('SIGKILL'))
const [code] = await once(child, 'exit')

await eventually(
  'all nodes end',
  async () => removeCgroup(dir),
  () => true,
)
process.exit(code ?? 130)
