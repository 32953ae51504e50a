/**
 * The files that formatting writes, for one node or a whole cluster, and the directories that it
 * refuses to change.
 */

import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nodeConfig } from '../../../../../runtime/config/config.ts'
import { parseProperties, readProperties } from '../../../../../runtime/config/properties.ts'
import type { NodeConfig } from '../../../../../runtime/config/types.ts'
import { checkFormatted } from '../../../../../runtime/storage/format/check-formatted.ts'
import {
  bootstrapOf,
  readBootstrap,
  readVoters,
  VOTERS_CHECKPOINT,
} from '../../../../../runtime/storage/format/checkpoints.ts'
import { bootstrapRecords } from '../../../../../runtime/storage/format/features.ts'
import { formatOnce } from '../../../../../runtime/storage/format/first-start.ts'
import { type FormatOptions, formatNodes } from '../../../../../runtime/storage/format/format.ts'
import { nodeDisk } from '../../../../../runtime/system/disk/node-disk.ts'
import { UserError } from '../../../../../util/user-error.ts'
import { temporaryFolder } from '../../../../support/folders.ts'
import { refusalOf } from '../../../../support/rejects.ts'

const test = suite('format')

const clusterId = 'AAAAAAAAQACAAAAAAAAAAQ'
let dir = ''
test.before.each(() => {
  dir = temporaryFolder()
})

function node(id: number, roles = 'broker,controller', extra = ''): NodeConfig {
  const listeners = [
    ...(roles.includes('broker') ? [`PLAINTEXT://127.0.0.1:${9000 + id}`] : []),
    ...(roles.includes('controller') ? [`CONTROLLER://127.0.0.1:${19000 + id}`] : []),
  ]
  const text = `
process.roles=${roles}
node.id=${id}
listeners=${listeners.join(',')}
controller.listener.names=CONTROLLER
log.dirs=${dir}/${id}/a,${dir}/${id}/b
${extra}`
  return nodeConfig(parseProperties(text))
}

const format = (nodes: NodeConfig[], options: FormatOptions = {}) =>
  formatNodes(nodes, { clusterId, ...options }, 1_700_000_000_000)

const votersSeenBy = (of: NodeConfig) =>
  readVoters(readFileSync(join(checkFormatted(of).metadataPath, VOTERS_CHECKPOINT)))

const rejected = (work: () => unknown) => refusalOf(work, UserError)
const assertRejects = (message: string | RegExp, work: () => unknown) =>
  assert.match(rejected(work), message)

test('if all nodes are formatted at once, the controllers are voters, and all nodes know their directory ids', () => {
  const nodes = [node(1), node(2), node(3), node(4, 'broker')]
  format(nodes)
  const expected = nodes.slice(0, 3).map((each) => ({
    id: each.nodeId,
    directoryId: checkFormatted(each).metadataDirectoryId,
    endpoints: [{ name: 'CONTROLLER', host: '127.0.0.1', port: 19000 + each.nodeId }],
    kraftVersion: { min: 0, max: 1 },
  }))
  for (const each of nodes) assert.equal(votersSeenBy(each), expected)
})

test('every log directory has an id of its own', () => {
  const nodes = [node(1), node(2)]
  format(nodes)
  const ids = nodes.flatMap((each) => [...checkFormatted(each).directoryIds.values()])
  assert.is(new Set(ids).size, 4)
})

test('a new cluster finalizes the features that are built, at their newest levels or as chosen', () => {
  let id = 0
  const finalized = (options: FormatOptions) => {
    const alone = node(++id)
    format([alone], { standalone: true, ...options })
    return readBootstrap(checkFormatted(alone).bootstrapPath)
  }
  const newest = {
    'metadata.version': 33,
    'eligible.leader.replicas.version': 1,
    'group.version': 1,
    'share.version': 2,
    'streams.version': 1,
    'transaction.version': 2,
  }
  const records = (changed: Record<string, number>) =>
    Object.entries({ ...newest, ...changed })
      .filter(([, featureLevel]) => featureLevel > 0)
      .map(([name, featureLevel]) => ({ type: 'FeatureLevelRecord', name, featureLevel }))
  assert.equal(finalized({}), records({}))
  assert.equal(
    finalized({ releaseVersion: '4.3' }),
    records({ 'metadata.version': 30, 'share.version': 1 }),
  )
  const of42 = { 'metadata.version': 29, 'share.version': 1 }
  const of41 = { 'metadata.version': 27, 'share.version': 0, 'streams.version': 0 }
  const of40 = { ...of41, 'metadata.version': 25, 'eligible.leader.replicas.version': 0 }
  const first = { ...of40, 'metadata.version': 22, 'transaction.version': 0 }
  assert.equal(
    ['4.2', '4.1.1', '4.0', '4.0-IV0'].map((releaseVersion) => finalized({ releaseVersion })),
    [of42, of41, of40, first].map(records),
  )
  for (const level of [0, 1]) {
    assert.equal(
      finalized({ features: [`transaction.version=${level}`] }),
      records({ 'transaction.version': level }),
    )
  }
})

test('in a directory that Kafka 4.4 formatted, the first snapshot holds the bootstrap records', () => {
  const alone = node(1)
  format([alone], { standalone: true })
  const formatting = checkFormatted(alone)
  const snapshot = join(formatting.metadataPath, VOTERS_CHECKPOINT)
  const isLogEmpty = true
  assert.equal(bootstrapOf(formatting, isLogEmpty, nodeDisk), bootstrapRecords(undefined, []))
  const bootstrap = readFileSync(formatting.bootstrapPath)
  rmSync(formatting.bootstrapPath)
  assert.throws(
    () => bootstrapOf(formatting, isLogEmpty, nodeDisk),
    /bootstrap.checkpoint is missing/,
  )
  assert.equal(bootstrapOf(formatting, false, nodeDisk), [])
  writeFileSync(snapshot, bootstrap)
  assert.equal(bootstrapOf(formatting, isLogEmpty, nodeDisk), bootstrapRecords(undefined, []))
})

test('a node takes its directory id from --initial-controllers', () => {
  const own = node(1)
  const initialControllers =
    '1@127.0.0.1:19001:MnYamM7dQU-DsMFlQAMMnA,2@127.0.0.1:19002:eN7WHV8qQu-3qoSlyz9aLA'
  format([own], { initialControllers })
  assert.is(checkFormatted(own).metadataDirectoryId, 'MnYamM7dQU-DsMFlQAMMnA')
  assert.is(votersSeenBy(own).length, 2)
})

test('a voter with a typed directory id is restricted, since a lost disk may have had that id', () => {
  const isRestricted = (of: NodeConfig) =>
    readdirSync(checkFormatted(of).metadataPath).includes('samsa-new-voter')
  const initialControllers =
    '1@127.0.0.1:19001:MnYamM7dQU-DsMFlQAMMnA,2@127.0.0.1:19002:eN7WHV8qQu-3qoSlyz9aLA'
  const nodes = [node(1), node(3, 'broker'), node(4), node(5)]
  for (const each of nodes.slice(0, 2)) format([each], { initialControllers })
  format(nodes.slice(2))
  assert.equal(nodes.map(isRestricted), [true, false, false, false])
})

test('a node that joins, or that has static voters, gets no voters’ checkpoint', () => {
  const joining = node(1)
  format([joining], { initialControllers: false })
  assert.throws(() => votersSeenBy(joining), 'ENOENT')
  const fixed = node(2, 'controller', 'controller.quorum.voters=2@127.0.0.1:19002')
  format([fixed])
  assert.throws(() => votersSeenBy(fixed), 'ENOENT')
})

test('a wiped node that is formatted again is no longer a voter', () => {
  const nodes = [node(1), node(2), node(3)]
  format(nodes)
  const before = votersSeenBy(nodes[0]!)
  const wiped = checkFormatted(nodes[1]!).metadataDirectoryId
  rmSync(join(dir, '2'), { recursive: true })
  format([node(1), node(2), node(3)], { ignoreFormatted: true })
  assert.is.not(checkFormatted(nodes[1]!).metadataDirectoryId, wiped)
  assert.equal(votersSeenBy(nodes[1]!), before)
})

test('a broker that is added later gets the voters', () => {
  format([node(1)], { standalone: true })
  const added = node(2, 'broker')
  const { directories } = format([node(1), added], { ignoreFormatted: true })
  assert.is(directories.length, 2)
  assert.is(votersSeenBy(added)[0]!.id, 1)
})

test('the voters are found even if the first snapshot is gone', () => {
  const nodes = [node(1), node(2), node(3)]
  format(nodes)
  const voters = votersSeenBy(nodes[0]!)
  for (const each of nodes) {
    const { metadataPath } = checkFormatted(each)
    const later = join(metadataPath, '00000000000000004711-0000000003.checkpoint')
    renameSync(join(metadataPath, VOTERS_CHECKPOINT), later)
  }
  rmSync(join(dir, '3'), { recursive: true })
  const all = [...nodes, node(4, 'broker')]
  format(all, { ignoreFormatted: true })
  for (const fresh of all.slice(2)) assert.equal(votersSeenBy(fresh), voters)
})

test('without a given id, a new cluster gets one, and an existing cluster keeps its own', () => {
  const { clusterId: first } = format([node(1), node(2)], { clusterId: undefined })
  const added = [node(1), node(2), node(3, 'broker')]
  const { clusterId: again } = format(added, { clusterId: undefined, ignoreFormatted: true })
  assert.is(again, first)
})

test('an invalid formatting is rejected in one line, and nothing is written', () => {
  assertRejects('same node.id', () => format([node(1), node(1)]))
  assertRejects('random-uuid', () =>
    format([node(1)], { clusterId: '--standalone', standalone: true }),
  )
  assert.match(
    rejected(() =>
      format([node(1)], { standalone: true, features: ['eligible.leader.replicas.version=2'] }),
    ),
    'from 0, 1',
  )
  assertRejects('no such feature', () =>
    format([node(1)], { standalone: true, features: ['shares.version=0'] }),
  )
  assertRejects('4.3-IV0', () => format([node(1)], { standalone: true, releaseVersion: '4.9' }))
  const early = { releaseVersion: '4.0-IV0', features: ['eligible.leader.replicas.version=1'] }
  assertRejects('4.0-IV1 or later', () => format([node(1)], { standalone: true, ...early }))
  assertRejects('add node 1', () =>
    format([node(1)], { initialControllers: '2@h:1:eN7WHV8qQu-3qoSlyz9aLA' }),
  )
  assertRejects('directoryId', () => format([node(1)], { initialControllers: '1@h:1' }))
  assertRejects('not formatted', () => checkFormatted(node(1)))
})

test('nodes that name the same directory are rejected, and nothing is written', () => {
  const shared = `metadata.log.dir=${dir}/shared`
  const nodes = [node(1), node(2, 'broker,controller', shared), node(3, 'broker', shared)]
  assertRejects(`nodes 2 and 3 both have ${join(dir, 'shared')}`, () => format(nodes))
  mkdirSync(join(dir, 'disk'))
  symlinkSync(join(dir, 'disk'), join(dir, 'link'), 'junction')
  const linked = ['disk', 'link'].map((name, at) =>
    node(at + 4, 'broker', `metadata.log.dir=${dir}/${name}/samsa`),
  )
  assertRejects('nodes 4 and 5', () => format(linked))
  assert.equal(readdirSync(dir).sort(), ['disk', 'link'])
  assert.equal(readdirSync(join(dir, 'disk')), [])
})

test('a directory that is formatted, or belongs to another cluster, is not changed', () => {
  format([node(1)], { standalone: true })
  assertRejects('already formatted', () => format([node(1)], { standalone: true }))
  const other = 'BBBBBBBBQACAAAAAAAAAAQ'
  assert.match(
    rejected(() =>
      format([node(1)], { standalone: true, clusterId: other, ignoreFormatted: true }),
    ),
    'belongs to cluster',
  )
})

test('a node rejects directories of another node or cluster, and copied or damaged ones', () => {
  format([node(1)], { standalone: true })
  const foreign = (line: RegExp, replacement: string, at = 'b') => {
    const path = join(dir, '1', at, 'meta.properties')
    const before = readFileSync(path, 'utf8')
    writeFileSync(path, before.replace(line, replacement))
    const message = rejected(() => checkFormatted(node(1)))
    writeFileSync(path, before)
    return message
  }
  assert.match(foreign(/node.id=1/, 'node.id=7'), 'belongs to node 7')
  assert.match(foreign(/cluster.id=.+/, 'cluster.id=BBBBBBBBQACAAAAAAAAAAQ'), 'belongs to cluster')
  assert.match(foreign(/directory.id=.+/, 'directory.id='), 'damaged')
  assert.match(foreign(/version=1/, 'version=0'), 'damaged')
  const copied = checkFormatted(node(1)).metadataDirectoryId
  assert.match(foreign(/directory.id=.+/, `directory.id=${copied}`), 'a copy')
})

test('if an interrupted formatting is repeated, the voters know each other', () => {
  const nodes = [node(1), node(2), node(3)]
  const agree = () => {
    format(nodes, { ignoreFormatted: true })
    const ids = nodes.map((each) => checkFormatted(each).metadataDirectoryId)
    for (const each of nodes) {
      assert.equal(
        votersSeenBy(each).map(({ directoryId }) => directoryId),
        ids,
      )
    }
  }
  writeFileSync(join(dir, '2'), 'in the way')
  assert.throws(() => format(nodes))
  rmSync(join(dir, '2'))
  agree()
  // As if the formatting was killed before the last files had their names.
  for (const path of ['2/b', '3/a', '3/b']) {
    renameSync(join(dir, path, 'meta.properties'), join(dir, path, 'meta.properties.draft'))
  }
  agree()
})

test('a directory that was formatted only in part counts as not formatted', () => {
  const half = node(1)
  mkdirSync(join(dir, '1/a/__cluster_metadata-0'), { recursive: true })
  writeFileSync(join(dir, '1/a/bootstrap.checkpoint'), 'torn')
  format([half], { standalone: true })
  assert.is(
    readBootstrap(checkFormatted(half).bootstrapPath).length,
    bootstrapRecords(undefined, []).length,
  )
})

test('a directory from the ZooKeeper years keeps version 0, and gets a directory id once', () => {
  const broker = node(1, 'broker')
  const files = broker.logDirs.map((path) => join(path, 'meta.properties'))
  const before = [
    `broker.id=1\ncluster.id=${clusterId}\n`,
    `#\nversion=0\nbroker.id=1\ncluster.id=${clusterId}`,
  ]
  for (const path of broker.logDirs) mkdirSync(path, { recursive: true })
  writeFileSync(files[0]!, before[0]!)
  writeFileSync(files[1]!, before[1]!.replace('broker.id=1', 'broker.id=2'))
  assertRejects('belongs to node 2', () => checkFormatted(broker))
  assert.is(readFileSync(files[0]!, 'utf8'), before[0], 'a refused start changes nothing')
  writeFileSync(files[1]!, 'version=0\nbroker.id=1\n')
  assertRejects('cluster.id is missing', () => checkFormatted(broker))

  writeFileSync(files[1]!, before[1]!)
  const ids = [...checkFormatted(broker).directoryIds.values()]
  assert.is(new Set(ids).size, 2)
  assert.equal([...checkFormatted(broker).directoryIds.values()], ids)
  assert.equal(
    files.map((file) => readFileSync(file, 'utf8')),
    before.map((text, at) => `${text.trimEnd()}\ndirectory.id=${ids[at]}\n`),
  )
})

test('nodes of one machine are formatted together on the first start of any of them', async () => {
  const file = (id: number, host: string) => {
    const path = join(dir, `${id}.properties`)
    const text = `process.roles=broker,controller
node.id=${id}
listeners=PLAINTEXT://${host}:${9000 + id},CONTROLLER://${host}:${19000 + id}
controller.listener.names=CONTROLLER
log.dirs=${dir}/${id}
`
    writeFileSync(path, text)
    return path
  }
  const here = [file(1, '127.0.0.1'), file(2, 'localhost'), file(3, '')]
  const nodes = here.map((path) => nodeConfig(readProperties(path)))
  await formatOnce(nodes[1]!, here)
  assert.is(new Set(nodes.map((each) => checkFormatted(each).clusterId)).size, 1)

  // On several machines, each node would create a cluster of its own.
  rmSync(join(dir, '3'), { recursive: true })
  const apart = [file(1, 'kafka1'), file(2, 'kafka2'), file(3, 'kafka2')]
  const [first, , third] = apart.map((path) => nodeConfig(readProperties(path)))
  const why = await formatOnce(third!, apart).catch((error) => error)
  assert.instance(why, UserError)
  assert.match(why.message, /node 3 runs on kafka2 and node 1 on kafka1; .*--initial-controllers/)
  assert.is(existsSync(join(dir, '3')), false)
  await formatOnce(first!, apart)
})

test.run()
