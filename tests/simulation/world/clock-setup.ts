/** Steps for scenarios in which clocks are wrong. */
import { errorCodes } from '../../../transport/protocol/errors.ts'
import { groupRequests } from '../clients/group-requests.ts'
import { findCoordinator } from '../clients/single-member.ts'
import { type Harness, quietScript } from './harness.ts'

export const DAY_MS = 86_400_000
/** A node remembers a clock for ten minutes, and compares the clocks every 30 s. */
export const DOUBT_MS = 640_000

/** Three nodes with both roles, which look for expired data each second. Broker 1 leads `first`. */
export function clockScript(seed: number, shaped: Parameters<typeof quietScript>[1] = {}) {
  const config = {
    'log.retention.check.interval.ms': '1000',
    'offsets.retention.check.interval.ms': '1000',
    'producer.id.expiration.check.interval.ms': '1000',
  }
  const script = quietScript(seed, { replicas: [1, 2, 3], config, ...shaped })
  script.shape.comparesClocks = true
  script.workload.topics[0]!.configs = { 'retention.ms': String(7 * DAY_MS) }
  return script
}

export function stepClocks(harness: Harness, nodes: number[], byMs: number): void {
  for (const node of nodes) harness.act({ do: 'clockStep', node, byMs })
}

/** The log start of `first` on each broker. */
export const logStarts = (harness: Harness): string =>
  [1, 2, 3].map((id) => harness.replica(harness.node(id)).log?.startOffset()).join()

/** A group without members, whose offset expires seven days after its commit. */
export async function idleGroup(harness: Harness) {
  const groupId = 'idle'
  const ask = groupRequests(harness.client('reader'))
  const at = await findCoordinator(harness, ask, groupId)
  const self = { groupId, generationId: -1, memberId: '', groupInstanceId: null }
  // The coordinator loads its partition first.
  await harness.pass(1_000)
  return {
    async commit(): Promise<void> {
      const sent = ask.commit(at, self, 'first', new Map([[0, 7]]))
      const [error] = await harness.within(6_000, 'a commit is answered', sent)
      harness.require(error === errorCodes.NONE, 'the offset is committed', { error })
    },
    async hasOffset(): Promise<boolean> {
      const asked = ask.offsets(at, groupId, 'first', [0])
      return (await harness.within(6_000, 'the offset is returned', asked)).offsets.get(0) === 7
    },
  }
}
