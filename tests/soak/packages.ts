/** Builds and installs all that a run needs, while it still has the network. */
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildNatsServer, natsServer } from '../bench/go-programs.ts'
import { buildDefaultClients } from '../real/cut-off/clients.ts'
import { pack } from '../real/platforms/play.ts'
import { PREVIOUS_RELEASE } from '../real/support/builds.ts'
import { changed } from '../simulation/mutants/change.ts'
import { type Change, instead } from '../simulation/mutants/mutant.ts'
import { temporaryFolder } from '../support/folders.ts'
import { PASSIVE_SYSTEMCTL } from '../support/hosts.ts'
import { root, run } from '../support/processes.ts'
import { sourceOf } from './clients/programs.ts'

const QUIET = ['--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error']

const producers = 'runtime/storage/producers/state.ts'
/** By what the checker should find. */
export const BUGS: Record<string, Change[]> = {
  // The high watermark waits for no follower.
  lost: instead('actors/replica/leader/advance-high-watermark.ts', 'counted', '() => []'),
  duplicated: [
    ...instead(producers, 'findDuplicate', '() => undefined'),
    ...instead(producers, 'isNextSequence', '(sequence, last) => sequence <= last + 1'),
  ],
  aborted: instead(
    'runtime/storage/log/producer-state.ts',
    'lastStableOffset',
    '(_, highWatermark) => highWatermark',
  ),
}

async function checkOut(commit: string): Promise<string> {
  const copy = temporaryFolder()
  await run('git', ['archive', '--output', join(copy, 'sources.tar'), commit])
  await run('tar', ['-xf', 'sources.tar'], { cwd: copy })
  return copy
}

async function packReleased(commit: string): Promise<string> {
  const kept = join(root, `.cache/soak/${commit}.tgz`)
  if (existsSync(kept)) return kept
  const cwd = await checkOut(commit)
  await run('npm', ['ci', '--ignore-scripts', ...QUIET], { cwd })
  cpSync(await pack(cwd), kept)
  return kept
}

/** Packs the last commit, with a bug that is planted like a mutant of the simulation. */
async function packWith(name: string): Promise<string> {
  const patches = BUGS[name]!
  const copy = await checkOut('HEAD')
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'))
  const variables = `const plantedMutant = ${JSON.stringify(name)}, reportMistake = console.error\n`
  for (const file of new Set(patches.map((patch) => patch.file))) {
    const own = patches
      .filter((patch) => patch.file === file)
      .map((patch) => ({ ...patch, mutant: name }))
    writeFileSync(
      join(copy, file),
      variables + changed(readFileSync(join(copy, file), 'utf8'), own),
    )
  }
  return pack(copy)
}

type Wanted = {
  bug?: string | undefined
  natsServer?: string | undefined
  node: string
  /** Also install the previous release. */
  upgrades: boolean
}

export async function installPrograms(dir: string, wanted: Wanted): Promise<void> {
  const install = (version: string, file: string) =>
    run('npm', ['install', '--global', '--prefix', join(dir, version), ...QUIET, file])
  await install('current', await (wanted.bug ? packWith(wanted.bug) : pack()))
  if (wanted.upgrades) await install('released', await packReleased(PREVIOUS_RELEASE))

  const bin = join(dir, 'bin')
  mkdirSync(bin)
  if (!wanted.natsServer) await buildNatsServer()
  // The user of the services may be unable to read the originals.
  cpSync(wanted.natsServer ?? natsServer, join(bin, 'nats-server'), { dereference: true })
  cpSync(wanted.node, join(bin, 'node'), { dereference: true })
  writeFileSync(join(bin, 'systemctl'), `#!/bin/sh\n${PASSIVE_SYSTEMCTL}\n`, { mode: 0o755 })
  const ofBenchmark = { cwd: join(root, 'tests/bench/load') }
  const sources = ['client.go', 'crowd.go'].map(sourceOf)
  await run('go', ['build', '-o', join(bin, 'franz-go'), ...sources], ofBenchmark)
  await buildDefaultClients(dir)
}
