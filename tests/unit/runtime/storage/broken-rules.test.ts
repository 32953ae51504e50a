/**
 * A bug that breaks the order of offsets in storage ends the node, and its message names the rule.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import { entryFile } from '../../../../runtime/storage/files/entry-file.ts'
import { createOpenFiles } from '../../../../runtime/storage/files/open-files.ts'
import { foundFlushed } from '../../../../runtime/storage/log/durability.ts'
import { createTailCache, emptyTail } from '../../../../runtime/storage/log/tail-cache.ts'
import {
  indexOffset,
  OFFSET_ENTRY_BYTES,
} from '../../../../runtime/storage/segment/offset-index.ts'
import { appendToSegment, createSegment } from '../../../../runtime/storage/segment/segment.ts'
import { type ManagedLog, openIfClosed } from '../../../../runtime/storage/store/closed-log.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { InvariantError } from '../../../../util/invariant.ts'
import { throws } from '../../../support/rejects.ts'
import {
  append,
  batchOf,
  logConfig,
  of,
  temporaryStorage,
  topicId,
} from '../../../support/storage.ts'

const breaks = (rule: RegExp, act: () => void) => throws(act, InvariantError, rule)

test('a segment takes no batch from below its base offset', async () => {
  await using bench = temporaryStorage()
  const files = createOpenFiles(10)
  const segment = createSegment(files, nodeDisk, bench.folder, 5, 0)
  breaks(/^invariant broken: P15/, () => appendToSegment(segment, files, batchOf(['a']), 4096))
  assert.is(nodeDisk.stat(segment.log.path)?.sizeBytes, 0)
  files.closeAll()
})

test('the entries of an index follow the order of the batches', () => {
  const files = createOpenFiles(10)
  const index = entryFile(nodeDisk, '/never-written.index', OFFSET_ENTRY_BYTES, undefined)
  indexOffset(index, files, 3, 400)
  indexOffset(index, files, 5, 900)
  breaks(/^invariant broken: S7/, () => indexOffset(index, files, 7, 900))
})

test('the tail cache takes no batch from before its last one', () => {
  const cache = createTailCache(1e6)
  const tail = emptyTail()
  cache.push(tail, 4, 6, batchOf(['a', 'b']))
  breaks(/in their order/, () => cache.push(tail, 5, 7, batchOf(['b', 'c'])))
})

test('a new epoch begins in the log, or where its next batch will be', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, logConfig)
  append(log, batchOf(['a', 'b', 'c']))
  log.assignEpoch(1, 9)
  breaks(/^invariant broken: P1[45]/, () => append(log, batchOf(['d']), 1))
})

test('a checkpoint in the background does not hide a broken rule', async () => {
  await using bench = temporaryStorage()
  const store = await bench.start()
  const log = store.create(of, topicId, logConfig)
  append(log, batchOf(['a']))
  const state = openIfClosed(log as Log & ManagedLog)
  foundFlushed(state, 9)
  assert.instance(await store.checkpointRecoveryPoints().catch((why) => why), InvariantError)
  foundFlushed(state, 0)
})

test.run()
