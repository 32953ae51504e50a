/** Tests the checker's own record of logs, by what is written to a disk between two refreshes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { seededRandom } from '../../support/random.ts'
import { batchOf } from '../../support/storage.ts'
import { createDisk } from '../world/disk.ts'
import { createMachine, createScheduler } from '../world/scheduler.ts'
import type { Entry } from './log-entries.ts'
import { createLogs, type LogView } from './logs.ts'

const dir = '/data/orders-0'
const segment = (base: number) => `${dir}/${String(base).padStart(20, '0')}.log`

function watched(isCompacted = false) {
  const disk = createDisk(createMachine(createScheduler()), seededRandom(1))
  const heard: string[] = []
  const hear = (what: string) => (_: LogView, gone: Entry[]) =>
    void heard.push(`${what} ${gone.map(({ base }) => base)}`)
  const logs = createLogs(
    {
      appended: (_, { base }) => void heard.push(`appended ${base}`),
      truncated: hear('truncated'),
      dropped: hear('dropped'),
      restarted: ({ end }) => void heard.push(`restarted ${end}`),
      damaged: () => assert.unreachable(),
    },
    undefined,
    () => isCompacted,
  )
  disk.mkdir(dir)
  logs.watch(1, disk)
  const look = () => {
    logs.refresh()
    return heard.splice(0)
  }
  /** @returns the file descriptor */
  const write = (...offsets: number[]) => {
    const fd = disk.open(segment(offsets[0]!), 'create')
    disk.write(fd, Buffer.concat(offsets.map(batchAt)), 0)
    return fd
  }
  const begin = (base: number) => void disk.open(segment(base), 'create')
  const hide = (base: number) => disk.rename(segment(base), `${segment(base)}.deleted`)
  return { disk, look, write, begin, hide }
}

const batchAt = (baseOffset: number) => batchOf(['one'], { baseOffset })
const size = batchAt(0).length

test('a log that is truncated and restarts at its old end in one step has lost the truncated batches', () => {
  const { disk, look, write, begin, hide } = watched()
  const fd = write(0, 1, 2, 3)
  assert.equal(look(), ['appended 0', 'appended 1', 'appended 2', 'appended 3'])
  disk.truncate(fd, 2 * size)
  hide(0)
  begin(4)
  assert.equal(look(), ['truncated 2,3', 'restarted 4', 'dropped 0,1'])
})

test('a log that is truncated and restarts at its new end has lost the batches before it, too', () => {
  const { disk, look, write, begin, hide } = watched()
  const fd = write(0, 1, 2)
  look()
  disk.truncate(fd, 2 * size)
  hide(0)
  begin(2)
  assert.equal(look(), ['truncated 2', 'restarted 2', 'dropped 0,1'])
})

test('a log restarts if all segments go, but not if only old segments go', () => {
  const { look, write, begin, hide } = watched()
  write(0)
  look()
  begin(1)
  hide(0)
  assert.equal(look(), ['dropped 0'])
  hide(1)
  begin(1)
  assert.equal(look(), ['restarted 1'])
})

test('segments after the point of truncation count as truncated, not as dropped', () => {
  const { disk, look, write, begin, hide } = watched()
  const fd = write(0, 1)
  write(2)
  look()
  hide(2)
  disk.truncate(fd, size)
  hide(0)
  begin(3)
  assert.equal(look(), ['truncated 1,2', 'restarted 3', 'dropped 0'])
})

test('a compacted log is truncated if its last segment goes, but not if one in the middle goes', () => {
  const { look, write, hide } = watched(true)
  for (const base of [0, 1, 2]) write(base)
  look()
  hide(1)
  assert.equal(look(), ['dropped 1'])
  hide(2)
  assert.equal(look(), ['truncated 2'])
})

test.run()
