/** Downloads of a snapshot that meet a new leader, a sync that hangs, or wrong answers. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { quorumWorld, record, type World } from './support/quorum-world.ts'

const OBSERVER = 4

/** The node `behind` has just started, and needs the snapshot that two voters have. */
async function needingSnapshot(role: 'voter' | 'new observer') {
  const voters = [1, 2, 3]
  const config = { retentionBytes: 1, fetchSnapshotMaxBytes: 20 }
  const world = quorumWorld({ voters, observers: [OBSERVER], config })
  for (const id of voters) await world.start(id)
  await world.until(() => (world.leader()?.quorum?.highWatermark() ?? 0) > 0)
  const leader = world.leader()!
  const behind = world.node(role === 'voter' ? voters.find((id) => id !== leader.id)! : OBSERVER)
  world.kill(behind.id)
  const last = world.append('a')
  for (const { quorum, disk, told } of world.nodes.values()) {
    if (quorum === undefined) continue
    await world.until(() => told.has(last))
    void quorum.writeSnapshot(last, disk.log.epochAt(last)!, world.clock.now(), [[record('a')]])
    await world.until(() => disk.log.startOffset() > last)
  }
  await world.start(behind.id)
  return { world, leader, behind }
}

function untilThirdPiece(world: World): Promise<void> {
  let asked = 0
  world.network.onSend = (_, __, api) => {
    if (api === 'FetchSnapshot') asked++
  }
  return world.until(() => asked >= 3)
}

test('a download from a former leader ends without harming that of the same snapshot from the new one', async () => {
  const { world, leader, behind } = await needingSnapshot('voter')
  await untilThirdPiece(world)
  world.network.cut(behind.id, leader.id)
  await world.stop(leader.id)
  await world.until(() => behind.told.size > 0)
  const timedOutAt = world.clock.monotonic() + 3_000
  await world.until(() => world.clock.monotonic() > timedOutAt)
  assert.is(behind.halted, undefined)
  assert.equal([...behind.told.values()], ['a'])
})

for (const role of ['voter', 'new observer'] as const) {
  test(`L9: a ${role} whose syncs begin to hang during a download still gets the metadata`, async () => {
    const { world, behind } = await needingSnapshot(role)
    await untilThirdPiece(world)
    let endHang = () => {}
    behind.disk.snapshotSync = new Promise((resolve) => {
      endHang = resolve
    })
    const last = world.append('b')
    await world.until(() => behind.told.has(last))
    assert.is(behind.disk.log.startOffset(), 0, 'the snapshot is only in memory')
    endHang()
    await world.until(() => behind.quorum!.highWatermark() > last)
    assert.equal([...behind.told.values()], ['a', 'b'])
  })
}

test('a download ends if the size of the snapshot changes', async () => {
  const { world, leader } = await needingSnapshot('voter')
  await untilThirdPiece(world)
  const { store } = leader.disk
  const { openSnapshot } = store
  const positions: number[] = []
  store.openSnapshot = (id) => {
    const { read, sizeBytes } = openSnapshot(id)!
    return {
      id,
      sizeBytes: sizeBytes + 20 * positions.length,
      read(position, maxBytes) {
        positions.push(position)
        return read(position % sizeBytes, maxBytes)
      },
    }
  }
  await world.until(() => positions.length >= 50)
  assert.ok(positions.includes(0), 'the voter begins again')
})

test.run()
