/**
 * Which processes hold the lock of a directory: zombies do not, processes of other containers and Kafka
 * do. The tests use pid namespaces as containers. For Kafka they use a program that locks the file like
 * Java.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { thisProcess } from '../../../../runtime/system/processes.ts'
import { bundle } from '../../../support/bundles.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { eventually, until } from '../../../support/hang.ts'
import { skipUnless } from '../../../support/peers.ts'

const test = suite('the lock of a folder')

const namespaceOptions = ['--pid', '--fork', '--kill-child', '--mount-proc']
const canUnshare = spawnSync('unshare', [...namespaceOptions, 'true']).status === 0

let dir = ''
let path = ''
const children: ChildProcess[] = []
test.before.each(() => {
  dir = temporaryFolder()
  path = join(dir, '.lock')
})
test.after.each(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL')
})

const diskModule = await bundle('runtime/system/disk/node-disk.ts')

/** Takes the lock in another process, which prints `taken` or the holder. */
const takeIt = () => [
  process.execPath,
  '--input-type=module',
  '-e',
  `import { nodeDisk } from ${JSON.stringify(diskModule)}
   const lock = nodeDisk.lock(${JSON.stringify(path)})
   console.log(typeof lock === 'string' ? lock : 'taken')
   setInterval(() => {}, 1000)`,
]

async function begin([command, ...args]: string[]): Promise<{
  child: ChildProcess
  output: string
}> {
  const child = spawn(command!, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  children.push(child)
  const output = await new Promise<string>((resolve, reject) => {
    child.stdout!.once('data', (text: Buffer) => resolve(text.toString().trim()))
    child.once('exit', (code) => reject(new Error(`it ended with ${code}`)))
  })
  return { child, output }
}

/** Ends a process, and waits for its children, since they have the same output. */
async function end(child: ChildProcess) {
  const ended = new Promise((resolve) => child.once('close', resolve))
  child.kill('SIGKILL')
  await ended
}

function isFree(): boolean {
  const lock = nodeDisk.lock(path)
  if (typeof lock === 'string') return false
  lock.release()
  return true
}

if (process.platform === 'linux') {
  test('a zombie process does not hold the lock', async () => {
    // The shell becomes a program that never reads the exit code of its child.
    const shell = ['sh', '-c', '"$@" & echo $!; exec sleep 86400', 'sh', ...takeIt()]
    const { output } = await begin(shell)
    const pid = Number(output)
    await until(() => existsSync(path))
    assert.is(nodeDisk.lock(path), `process ${pid}`)
    process.kill(pid, 'SIGKILL')
    await until(() => isZombie(pid))
    assert.ok(isFree())
  })

  const copyOf = (original: string): string => {
    const copy = join(temporaryFolder(), 'copy')
    cpSync(original, copy, { recursive: true })
    return copy
  }

  test('a running process of 0.1 holds the lock, although it keeps no file open', async () => {
    const { pid, started } = thisProcess()
    writeFileSync(path, JSON.stringify({ pid, started }))
    assert.is((await begin(takeIt())).output, `process ${pid}`)
  })

  test('a copy of a locked directory is free, and the original stays locked', async () => {
    const { child } = await begin(takeIt())
    path = join(copyOf(dir), '.lock')
    assert.ok(isFree())
    assert.is(nodeDisk.lock(join(dir, '.lock')), `process ${child.pid}`)
  })

  test('a copy is free for the process that holds the original, or has released it', () => {
    const lock = nodeDisk.lock(path)
    if (typeof lock === 'string') throw new Error(lock)
    const [copy, backup] = [copyOf(dir), copyOf(dir)]
    path = join(copy, '.lock')
    assert.ok(isFree())
    lock.release()
    cpSync(backup, dir, { recursive: true })
    path = join(dir, '.lock')
    assert.ok(isFree())
  })

  // Without Perl and flock, the holder has no lock of the system.
  const takeItByName = () => ['env', 'PATH=', ...takeIt()]

  test('a directory stays locked under another name', async () => {
    const { child } = await begin(takeItByName())
    const [moved, link] = [join(temporaryFolder(), 'moved'), join(temporaryFolder(), 'link')]
    renameSync(dir, moved)
    symlinkSync(moved, link)
    for (const name of [moved, link]) {
      assert.is(nodeDisk.lock(join(name, '.lock')), `process ${child.pid}`)
    }
  })

  test('a copy that replaces the directory of a running process is locked', async () => {
    const { child } = await begin(takeItByName())
    const copy = copyOf(dir)
    rmSync(dir, { recursive: true })
    renameSync(copy, dir)
    assert.is(nodeDisk.lock(path), `process ${child.pid}`)
  })
}

const isZombie = (pid: number) => /^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))

if (canUnshare) {
  const inContainer = () => ['unshare', ...namespaceOptions, ...takeIt()]

  test('a process of another container holds the lock until it ends', async () => {
    const first = await begin(inContainer())
    assert.is(first.output, 'taken')
    assert.match(String(nodeDisk.lock(path)), /^process \d+ of host /)
    const second = await begin(inContainer())
    assert.match(second.output, /^process \d+ of host /)
    await end(first.child)
    await until(isFree)
  })

  test('a container sees that a process outside holds the lock', async () => {
    const lock = nodeDisk.lock(path)
    assert.type(lock, 'object')
    assert.match((await begin(inContainer())).output, /^process \d+ of host /)
  })
}

if (process.platform === 'linux' && skipUnless('perl')) {
  /** Locks a file like Java's FileChannel.tryLock. */
  const lockAsKafka = `
    open(my $file, "+>>", shift) or die;
    my $range = pack("ssx4qqlx4", 1, 0, 0, 0, 0);
    $| = 1;
    print fcntl($file, 6, $range) ? "taken" : "refused";
    sleep`

  test('a Kafka that uses the directory holds the lock, whatever the file contains', async () => {
    const ended = spawnSync('true').pid
    writeFileSync(path, JSON.stringify({ pid: ended, started: '' }))
    const kafka = await begin(['perl', '-e', lockAsKafka, path])
    assert.is(kafka.output, 'taken')
    assert.is(nodeDisk.lock(path), `process ${kafka.child.pid}`)
    await end(kafka.child)
    assert.ok(isFree())
  })

  test('a killed process that has not closed its files yet does not hold the lock', async () => {
    const ended = spawnSync('true').pid
    writeFileSync(path, JSON.stringify({ ...thisProcess(), pid: ended }))
    const lastThread = `open(my $file, "<", shift); flock($file, 2); $| = 1; print "taken";
      select(undef, undef, undef, 0.3)`
    await begin(['perl', '-e', lastThread, path])
    assert.ok(isFree())
  })

  test('Kafka cannot take the lock while Samsa holds it, but it can afterwards', async () => {
    const lock = nodeDisk.lock(path)
    if (typeof lock === 'string') throw new Error(lock)
    // A helper process takes the system's lock a moment later.
    const isLocked = new RegExp(`OFDLCK .*:${statSync(path).ino} `)
    await eventually(
      'the system shows the lock',
      () => readFile('/proc/locks', 'utf8'),
      (locks) => isLocked.test(locks),
    )
    assert.is((await begin(['perl', '-e', lockAsKafka, path])).output, 'refused')
    lock.release()
    assert.not(existsSync(path))
    assert.is((await begin(['perl', '-e', lockAsKafka, path])).output, 'taken')
    assert.ok(statSync(path).isFile())
  })
}

test.run()
