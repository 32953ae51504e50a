import { OFFSETS_TOPIC } from '../../../actors/metadata/topic-names.ts'
import { errorCodes } from '../../../transport/protocol/errors.ts'
import { groupRequests } from '../clients/group-requests.ts'
import { findCoordinator } from '../clients/single-member.ts'
import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'
import { elect, onSlowDisks, slowDiskOf } from '../world/slow-disk-setup.ts'

/** With this name, the commits fill two slices of a load. */
const groupId = 'group'.padEnd(24_000, '-')
const COMMITS = 10
const tool = { groupId, generationId: -1, memberId: '', groupInstanceId: null }

export const scenario: Scenario = {
  lesson:
    'S26, G4: a coordinator loads offsets from a slow disk. During one read it is deposed and ' +
    'elected again, and during another its directory fails. It never returns an outdated offset.',
  script: onSlowDisks(movingScript(74, [2, 1, 3]), 100),
  async play(harness) {
    const ask = groupRequests(harness.client('tool'))
    const [offsets, first] = [mover(harness, OFFSETS_TOPIC), mover(harness)]
    const { node } = offsets
    await findCoordinator(harness, ask, groupId)
    await elect(harness, OFFSETS_TOPIC, [2, 1, 3])
    await first.send('a')
    for (const replica of [first, offsets]) await replica.move(1)
    for (let offset = 1; offset <= COMMITS; offset++) {
      const commit = ask.commit(harness.node(2).address, tool, 'first', new Map([[0, offset]]))
      const [error] = await harness.within(5_000, 'the commit is answered', commit)
      harness.require(error === errorCodes.NONE, 'the offset is committed', { error })
    }
    const disk = slowDiskOf(harness, node, OFFSETS_TOPIC)
    async function beginLoad() {
      await elect(harness, OFFSETS_TOPIC, [2, 1, 3])
      disk.evict()
      await elect(harness, OFFSETS_TOPIC, [1, 2, 3])
      await disk.untilReading()
    }
    async function isServed() {
      const asked = ask.offsets(node.address, groupId, 'first', [0])
      const { error, offsets } = await harness.within(1_000, 'the broker answers', asked)
      const isRight = error !== errorCodes.NONE || offsets.get(0) === COMMITS
      harness.require(isRight, 'G4: the committed offset is returned', { offset: offsets.get(0) })
      return error === errorCodes.NONE
    }

    await disk.untilOld()
    await beginLoad()
    await elect(harness, OFFSETS_TOPIC, [2, 1, 3])
    await elect(harness, OFFSETS_TOPIC, [1, 2, 3])
    await harness.pass(3_000)
    harness.require(await isServed(), 'S26: the load ends')

    await beginLoad()
    // The controller does not learn of the failure yet, so the broker stays the coordinator.
    harness.intercept(({ from, what }) => from === 1 && what === 'BrokerHeartbeat')
    first.fail(1)
    harness.send(['b']).catch(harness.fail)
    await harness.pass(3_000)
    harness.require(!(await isServed()), 'G4: a coordinator without its log serves nobody')
    first.deliverAll()
    await first.repair()
  },
}
