/** The disk in memory answers as a real one does. */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Disk } from '../../../../runtime/system/disk/disk.ts'
import { memoryDisk } from '../../../../runtime/system/disk/memory-disk.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { temporaryFolder } from '../../../support/folders.ts'

const [dirs, files] = [
  ['a', 'b'],
  ['a/x', 'a/y', 'b/x'],
]
const at = fc.nat(40)
const calls = fc.array(
  fc.record({
    call: fc.constantFrom('mkdir', 'create', 'write', 'truncate', 'rename', 'unlink', 'removeTree'),
    folder: fc.constantFrom(...dirs),
    file: fc.constantFrom(...files),
    other: fc.constantFrom(...files),
    position: at,
    length: at,
  }),
  { minLength: 20, maxLength: 40 },
)
type Call = typeof calls extends fc.Arbitrary<(infer One)[]> ? One : never

function inFile(disk: Disk, path: string, work: (fd: number) => void): void {
  const fd = disk.open(path, 'write')
  work(fd)
  disk.close(fd)
}

/** @returns the code of the error, and all that the disk holds afterwards */
async function outcome(disk: Disk, root: string, { call, position, length, ...names }: Call) {
  const [dir = '', file = '', other = ''] = [names.folder, names.file, names.other].map(
    (name) => `${root}/${name}`,
  )
  const bytes = Buffer.alloc(length, position + 1)
  const work = {
    mkdir: () => disk.mkdir(dir),
    create: () => disk.writeFile(file, bytes),
    write: () => inFile(disk, file, (fd) => length && disk.writev(fd, [bytes, bytes], position)),
    truncate: () => inFile(disk, file, (fd) => disk.truncate(fd, position)),
    rename: () => disk.rename(file, other),
    unlink: () => disk.unlink(file),
    removeTree: () => disk.removeTree(dir),
  }[call]
  const code = await (async () => work())().catch((why) => why.code)
  const contents = files.map((name) => disk.readFile(`${root}/${name}`)?.toString('hex'))
  return [code, disk.readdir(root), contents, disk.stat(file)?.sizeBytes]
}

test('random calls give the same errors and contents as on a real disk', async () => {
  const real = temporaryFolder()
  let runs = 0
  await fc.assert(
    fc.property(calls, async (all) => {
      const memory = memoryDisk({ now: () => 0, later: async () => {} })
      const root = `${real}/${runs++}`
      for (const disk of [memory, nodeDisk]) disk.mkdir(root)
      for (const call of all)
        assert.equal(await outcome(memory, root, call), await outcome(nodeDisk, root, call))
    }),
    { seed: 1, numRuns: 25 },
  )
})

test.run()
