/** Requests the logs of the other replicas, from which `best-log.ts` chooses (P27). */
import type { AssignedReplica } from '../state/assignments.ts'
import { createPartitionMap } from '../state/partition-map.ts'
import type { PortsOf } from '../state/ports.ts'
import {
  type CandidateLog,
  type FollowUpResult,
  followUpsOf,
  type InspectedLog,
  ownLogOf,
  type RecoveryInputs,
} from './best-log.ts'
import { epochWithoutLeader, localLog } from './inspect.ts'
import type { OfferRequest, RecoveryPeers } from './peers.ts'

type Ports = PortsOf<'nodeId' | 'store' | 'settingsOf'>

/** Sends each broker one request for the whole batch. */
export async function requestOffers(
  { nodeId }: Ports,
  peers: RecoveryPeers,
  batch: readonly OfferRequest[],
) {
  // Partitions in the same state share one `replicas` array, so remove the duplicate arrays first.
  const others = new Set([...new Set(batch.map(({ state }) => state.replicas))].flat())
  others.delete(nodeId)
  const responses = await Promise.all(
    Array.from(others, async (brokerId) => {
      const shared = batch.filter(({ state }) => state.replicas.includes(brokerId))
      return (await peers.read(brokerId, shared)).map((each) => ({ ...each, brokerId }))
    }),
  )
  const sources = createPartitionMap<CandidateLog[]>()
  for (const each of responses.flat()) sources.set(each, [...(sources.get(each) ?? []), each])
  return sources
}

export function ownLog({ store }: Ports, of: AssignedReplica): InspectedLog | undefined {
  const own = store.get(of)
  return own && localLog(own, store.checkpointedHighWatermark(own))
}

/** Sends the follow-up requests that `chooseLog` needs. */
export async function sendFollowUps(
  ports: Ports,
  peers: RecoveryPeers,
  of: AssignedReplica,
  offers: RecoveryInputs['offers'],
  notCopyable: RecoveryInputs['notCopyable'],
) {
  const { minIsr, mayElectUncleanly } = ports.settingsOf(of.topic)
  const leaderEpoch = epochWithoutLeader(of)
  const own = ownLog(ports, of)
  const inputs: RecoveryInputs = {
    own: own && ownLogOf(own, minIsr, offers, notCopyable),
    offers,
    notCopyable,
    leaderEpoch,
    mayElectUncleanly,
  }
  const responses: FollowUpResult[] = []
  for (const { brokerId, mark } of followUpsOf(inputs)) {
    const logs = await peers.read(brokerId, [{ ...of, instead: { ...mark, isEmptied: false } }])
    responses.push({ brokerId, mark, isOffered: logs.length > 0 })
  }
  return { inputs, responses }
}
