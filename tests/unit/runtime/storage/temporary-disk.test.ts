/** S25: a disk in memory shares equal bytes and spills to real files, and no file notices. */
import { readdirSync, statSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { blobFiles } from '../../../../runtime/system/disk/blob-files.ts'
import type { Disk } from '../../../../runtime/system/disk/disk.ts'
import { memoryDisk } from '../../../../runtime/system/disk/memory-disk.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { temporaryDisk } from '../../../../runtime/system/disk/temporary-disk.ts'
import { type SeededRandom, seededRandom } from '../../../simulation/world/random.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { until } from '../../../support/hang.ts'

const failure = (code: string) => Object.assign(new Error(code), { code })
const bytesIn = (folder: string) =>
  readdirSync(folder).reduce((sum, name) => sum + statSync(`${folder}/${name}`).size, 0)

/** A disk with tiny limits. A write that fails has written half of its bytes. */
function tinyDisk(random: SeededRandom) {
  const folder = temporaryFolder()
  const state = { failingShare: 0, open: 0, openMax: 0, failures: 0 }
  const real: Disk = {
    ...nodeDisk,
    openFilesMax: () => 12,
    open(path, mode) {
      if (state.open > 0 && random.chance(0.1)) throw failure('EMFILE')
      const fd = nodeDisk.open(path, mode)
      state.openMax = Math.max(state.openMax, ++state.open)
      return fd
    },
    close(fd) {
      state.open--
      nodeDisk.close(fd)
    },
    writev(fd, parts, position) {
      if (!random.chance(state.failingShare)) return nodeDisk.writev(fd, parts, position)
      const bytes = Buffer.concat(parts)
      nodeDisk.write(fd, bytes.subarray(0, bytes.length >> 1), position)
      state.failures++
      throw failure('ENOSPC')
    },
  }
  const spill = { files: blobFiles(real, folder), bytesMax: 1_200, tailBytesMax: 150 }
  return { folder, state, disk: memoryDisk({ now: () => 0, later: async () => {}, spill }) }
}

/** A file of both disks. Its handles stay open, also after its name is gone. */
type Replica = { name: string; fds: [number, number] }

const NAMES = ['a', 'b', 'c', 'd', 'e']

function contentOf(disk: Disk, fd: number, position = 0, length = 20_000): Buffer {
  const into = Buffer.allocUnsafe(length + 3)
  return into.subarray(3, 3 + disk.read(fd, into, 3, length, position))
}

function replicasOn(disk: Disk, random: SeededRandom) {
  const root = temporaryFolder()
  disk.mkdir(root)
  const pathOf = (name: string) => `${root}/${name}`
  const opened = (name: string): Replica => ({
    name,
    fds: [disk.open(pathOf(name), 'create'), nodeDisk.open(pathOf(name), 'create')],
  })
  const replicas = NAMES.map(opened)
  const held = ({ fds }: Replica) => contentOf(nodeDisk, fds[1])
  /** All writes use the same memory, as those of the storage do. */
  const memory = Buffer.alloc(400)

  /** The real disk skips a call that has failed on the other one. */
  function both({ fds }: Replica, call: (on: Disk, fd: number) => void): void {
    try {
      call(disk, fds[0])
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
      return
    }
    call(nodeDisk, fds[1])
  }
  function write(replica: Replica, bytes: Buffer, position: number): void {
    const given = memory.subarray(0, bytes.copy(memory))
    both(replica, (on, fd) => on.write(fd, given, position))
    memory.fill(0xff)
  }
  /** Mostly equal bytes, so that a comparison must look at each of them. */
  function drawn(): Buffer {
    const bytes = Buffer.alloc(1 + random.below(random.pick([8, 60, 300])), 1)
    bytes[random.below(bytes.length)] = random.below(3)
    return bytes
  }
  function follow(replica: Replica): void {
    const [own, leading] = [held(replica), held(random.pick(replicas))]
    const differing = own.findIndex((byte, at) => byte !== leading[at])
    if (differing >= 0) both(replica, (on, fd) => on.truncate(fd, differing))
    else write(replica, leading.subarray(own.length, own.length + random.below(400)), own.length)
  }
  const close = (replica: Replica) => both(replica, (on, fd) => on.close(fd))

  const steps: ((replica: Replica, size: number) => void)[] = [
    ...Array.from({ length: 8 }, () => follow),
    ...Array.from(
      { length: 4 },
      () => (replica: Replica, size: number) => write(replica, drawn(), size),
    ),
    (replica, size) => write(replica, drawn(), random.below(size + 1)),
    (replica, size) => {
      const sizeBytes = random.below(size + 20)
      both(replica, (on, fd) => on.truncate(fd, sizeBytes))
    },
    (replica) => {
      const [from, to] = [pathOf(replica.name), pathOf(random.pick(NAMES))]
      if (nodeDisk.stat(from) === undefined) return
      const isDeleted = random.chance(0.5)
      both(replica, (on) => (isDeleted ? on.unlink(from) : on.rename(from, to)))
    },
    (replica) => {
      close(replica)
      Object.assign(replica, opened(replica.name))
    },
  ]
  return {
    step() {
      const replica = random.pick(replicas)
      random.pick(steps)(replica, held(replica).length)
    },
    compare(words: string) {
      for (const replica of replicas) {
        const [bytes, from, length] = [held(replica), random.below(300), random.below(300)]
        const part = contentOf(disk, replica.fds[0], from, length)
        assert.ok(contentOf(disk, replica.fds[0]).equals(bytes), words)
        assert.ok(part.equals(bytes.subarray(from, from + length)), words)
      }
      assert.equal(disk.readdir(root), nodeDisk.readdir(root), words)
    },
    async remove() {
      await disk.removeTree(root)
      replicas.forEach(close)
    },
  }
}

test('replicas that lag, diverge and meet a full disk hold the same bytes as real files', async () => {
  let failures = 0
  for (let seed = 1; seed <= 12; seed++) {
    const random = seededRandom(seed)
    const { folder, state, disk } = tinyDisk(random)
    state.failingShare = seed % 2 === 0 ? 0.2 : 0
    const replicas = replicasOn(disk, random)
    for (let step = 0; step < 300; step++) {
      replicas.step()
      replicas.compare(`seed ${seed}, step ${step}`)
    }
    await replicas.remove()
    assert.equal([readdirSync(folder), state.open], [[], 0], `seed ${seed} leaves no file`)
    assert.ok(state.openMax > 0 && state.openMax <= 3, `seed ${seed} opens few files`)
    failures += state.failures
  }
  assert.ok(failures > 0)
})

const MIB = 1024 * 1024
const batch = (seed: number, size: number) => Buffer.alloc(size, `batch ${seed} `)

test('small files need no real file, and many of them take a few MiB of memory', () => {
  const folder = temporaryFolder()
  const { disk, close } = temporaryDisk(folder)
  for (let log = 0; log < 50; log++) disk.writeFile(`/${log}`, batch(log, 50_000))
  assert.equal(readdirSync(folder), [])
  for (let log = 50; log < 300; log++) disk.writeFile(`/${log}`, batch(log, 50_000))
  assert.ok(300 * 50_000 - bytesIn(folder) <= 4 * MIB)
  for (let log = 0; log < 300; log++)
    assert.ok(disk.readFile(`/${log}`)?.equals(batch(log, 50_000)))
  close()
})

test('equal replicas take the space of one, and truncations and deletions free it', async () => {
  const folder = temporaryFolder()
  const { disk, close } = temporaryDisk(folder)
  const [a = 0, b = 0, c = 0] = ['/a', '/b', '/c'].map((path) => disk.open(path, 'create'))
  for (const fd of [a, b, c]) disk.write(fd, batch(1, 5 * MIB), 0)
  const uncommitted = batch(2, MIB)
  disk.write(a, uncommitted, 5 * MIB)
  const committed = Buffer.from(uncommitted).fill('!', MIB - 1)
  for (const fd of [b, c]) disk.write(fd, committed, 5 * MIB)
  assert.is(bytesIn(folder), 7 * MIB)
  disk.truncate(a, 5 * MIB)
  assert.is(bytesIn(folder), 6 * MIB)

  for (const fd of [a, b, c]) disk.close(fd)
  for (const path of ['/a', '/b']) disk.unlink(path)
  assert.ok(disk.readFile('/c')?.equals(Buffer.concat([batch(1, 5 * MIB), committed])))
  disk.unlink('/c')
  await until(() => readdirSync(folder).length === 0, 'the space is free')
  close()
})

test('it tells the space of its folder, and takes the paths of Windows', () => {
  const folder = temporaryFolder()
  const { disk } = temporaryDisk(folder)
  disk.mkdir('C:\\Temp\\node-1')
  disk.writeFile('C:\\Temp\\node-1/meta.properties', Buffer.from('version=1'))
  assert.equal(disk.readdir('C:/Temp/node-1'), ['meta.properties'])
  assert.is(disk.space('C:\\Temp')?.totalBytes, nodeDisk.space(folder)?.totalBytes)
})

test.run()
