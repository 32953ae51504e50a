/**
 * The machines of the soak test, with what `samsa init` writes. This process must have namespaces of its
 * own for the network and for mounts.
 */
import { appendFileSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { openClient } from '../../../runtime/client/client.ts'
import { readClientFile } from '../../../runtime/client/client-file.ts'
import { VOTERS } from '../../real/mixed/properties.ts'
import { createHosts, type Host } from '../../support/hosts.ts'
import { run } from '../../support/processes.ts'
import { createDisk } from './disk.ts'
import { createService } from './service.ts'

export type Site = Awaited<ReturnType<typeof createSite>>
export type Machine = Awaited<ReturnType<typeof createMachine>>
export type Version = 'released' | 'current'

const nameOf = (id: number) => `kafka${id}.test`
export const BROKERS = VOTERS.map((id) => `${nameOf(id)}:9092`).join()
/** The first directory in the PATH of a service. */
const PROGRAMS = '/usr/local/sbin'
/** Each machine has its own `/var/lib`, and so its own version. */
const INSTALLED = 'installed-samsa'
/** With the defaults, a run would see few deletions, preferred elections and snapshots. */
const SHORT_INTERVALS = `
log.retention.check.interval.ms=10000
leader.imbalance.check.interval.seconds=30
metadata.log.max.record.bytes.between.snapshots=200000
`

async function createMachine(
  dir: string,
  id: number,
  host: Host,
  report: (failure: string) => void,
) {
  const name = nameOf(id)
  const disk = await createDisk(dir, id, host.folder('/var/lib/samsa'))
  const logFile = join(dir, `node${id}.log`)
  const logLines = () => readFileSync(logFile, 'utf8').trimEnd().split('\n')
  const machine = {
    id,
    name,
    host,
    disk,
    /** As in Kafka, a node ends when its only disk is full. */
    mayEnd: false,
    logLines,
    node: createService(host, 'samsa', {
      logFile,
      onStart: disk.admit,
      onFailure(how): void {
        // While a node ends, it may still note a connection that it closes.
        const why = logLines().findLast((line) => !line.startsWith('{"level":30,')) ?? ''
        if (!machine.mayEnd || !why.includes('ENOSPC')) report(`node ${id} ${how}: ${why}`)
      },
    }),
    nats: createService(host, 'samsa-nats', {
      logFile: join(dir, `nats${id}.log`),
      onFailure: (how) => report(`NATS server ${id} ${how}`),
    }),
    use(version: Version): void {
      const link = join(disk.path, '..', INSTALLED)
      rmSync(link, { force: true })
      symlinkSync(join(dir, version, 'bin/samsa'), link)
    },
    /** The released version has no samsa install. */
    install: (option = '') =>
      host.run(`PATH='${dir}/current/bin':$PATH sh '${dir}/cluster/${name}/install.sh' ${option}`),
    /** Runs commands as the user `admin`. */
    run: (script: string) =>
      host.run(`export SAMSA_COMMAND_CONFIG=/etc/samsa/admin.properties\n${script}`),
  }
  machine.use('current')
  return machine
}

/** Formats three machines, and starts nothing. The fourth is for a broker that comes and goes. */
export async function createSite(dir: string, report: (failure: string) => void) {
  // The processes of all machines must let go of a disk that is unmounted here.
  await run('mount', ['--make-rshared', '/'])
  mkdirSync('/run/netns', { recursive: true })
  await run('mount', ['-t', 'tmpfs', 'tmpfs', '/run/netns'])
  symlinkSync(`/var/lib/${INSTALLED}`, join(dir, 'bin/samsa'))
  await run('mount', ['--bind', join(dir, 'bin'), PROGRAMS])
  const network = createHosts([...VOTERS, 4].map(nameOf), PROGRAMS, join(dir, 'hosts'))
  network.enter()
  const all: Machine[] = []
  for (const host of network.hosts) all.push(await createMachine(dir, all.length + 1, host, report))
  const voters = all.slice(0, VOTERS.length)

  async function init(options: string[], added: Machine[] = []): Promise<void> {
    const names = added.map(({ name }) => name)
    await run(join(dir, 'current/bin/samsa'), [
      'init',
      ...options,
      ...names,
      '--out',
      join(dir, 'cluster'),
    ])
  }

  await init([], voters)
  for (const { name } of voters)
    appendFileSync(join(dir, 'cluster', name, 'node.properties'), SHORT_INTERVALS)
  await Promise.all(voters.map((machine) => machine.install('--new-cluster')))
  const { security } = readClientFile(join(dir, 'cluster/admin.properties'))
  const admin = openClient({ bootstrapServers: BROKERS, requestTimeoutMs: 5_000, ...security })
  const discarded: { id: number; name: string; path: string; end: number }[] = []
  /** `members` are the machines whose nodes should run. */
  return {
    voters,
    guest: all.at(-1)!,
    members: new Set(voters),
    admin,
    init,
    folder: dir,
    discarded,
  }
}
