/** Says in a sentence what a fault does, for the replay of a trace in the console. */
import { match } from 'ts-pattern'
import { WHOLE_CLUSTER } from '../../../runtime/observe/model/events.ts'
import type { TraceMark } from '../../../runtime/observe/model/trace.ts'
import type { Fault, Target } from '../world/script.ts'

export const HEALED: TraceMark = { node: WHOLE_CLUSTER, what: 'heal', text: 'All faults end.' }

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`

/** @param id of the node that the fault is aimed at */
const wordsOf = (fault: Fault, id: number, named: (targets: Target[]) => string) =>
  match(fault)
    // The node's own line has the mark.
    .with({ do: 'kill' }, { do: 'stop' }, () => undefined)
    .with({ do: 'stopAll' }, () => 'All nodes stop without a hand-over')
    .with({ do: 'sitePowerCut' }, () => 'All nodes lose power and their unsynced data')
    .with({ do: 'powerCut' }, () => `Node ${id} loses power and its unsynced data`)
    .with({ do: 'lastReplicaLoses' }, { do: 'changeFiles' }, () => undefined)
    .with({ do: 'wipe' }, () => `Node ${id} gets an empty disk`)
    .with({ do: 'pause' }, () => `Node ${id} pauses`)
    .with({ do: 'isolate' }, () => `Node ${id} is cut off from all other nodes`)
    .with({ do: 'clientCut' }, () => `Clients cannot reach node ${id}`)
    .with(
      { do: 'oneWay' },
      ({ from, to }) => `Messages from ${named(from)} to ${named(to)} are lost`,
    )
    .with({ do: 'delay' }, ({ what }) => `Messages of the kind "${what}" are late at node ${id}`)
    .with({ do: 'halves' }, ({ nodes }) => `The network splits, with ${named(nodes)} on one side`)
    .with({ do: 'serverRestart' }, () => 'All NATS servers restart')
    .with({ do: 'serverLoss' }, ({ server }) => `NATS server ${server} stops`)
    .with({ do: 'routeSplit' }, () => 'The NATS servers do not reach each other')
    .with({ do: 'slowConsumer' }, () => `NATS drops node ${id} as a slow consumer`)
    .with({ do: 'revoked' }, ({ what }) => `Node ${id} loses the permission to ${what}`)
    .with({ do: 'slowLink' }, () => `The link of node ${id} is slow`)
    .with({ do: 'slowSync', how: 'hangs' }, () => `The disk of node ${id} hangs`)
    .with({ do: 'slowSync' }, () => `The disk of node ${id} syncs slowly`)
    .with({ do: 'slowTurns' }, () => `Node ${id} is slow to continue its work in slices`)
    .with({ do: 'clockStep' }, ({ byMs }) => `The clock of node ${id} steps by ${seconds(byMs)}`)
    .with({ do: 'clockDrift' }, () => `The clock of node ${id} drifts`)
    .with({ do: 'changeVoters' }, () => `An operator adds or removes node ${id} as a voter`)
    .with({ do: 'reset' }, () => 'All connections of clients are reset')
    .with({ do: 'secondProcess' }, () => `A second process starts in the directories of node ${id}`)
    .with({ do: 'namesake' }, () => `A second process starts with the id of node ${id}`)
    .with(
      { do: 'diskError' },
      ({ operation, code }) => `The disk of node ${id} fails to ${operation} (${code})`,
    )
    .with({ do: 'replaceDirectory' }, () => `Node ${id} gets an empty log directory`)
    .with({ do: 'bitFlip' }, () => `A file of node ${id} is damaged`)
    .with({ do: 'fileLost' }, ({ how }) => `A file of node ${id} is ${how}`)
    .with({ do: 'oldCopy' }, () => `Node ${id} will restart with an old copy of its disk`)
    .with({ do: 'staleRead' }, () => `The disk of node ${id} returns outdated bytes`)
    .with({ do: 'zombieProducer' }, () => 'A producer that was replaced keeps sending')
    .with({ do: 'zombieMember' }, () => 'A member that was replaced keeps acting for its group')
    .with({ do: 'staleReader' }, () => 'A consumer reads with outdated metadata')
    .with({ do: 'pipelined' }, () => `A client sends a thousand requests at once to node ${id}`)
    .with({ do: 'slowReader' }, () => `A client does not read the answers of node ${id}`)
    .with({ do: 'slowWriter' }, () => `A client writes very slowly to node ${id}`)
    .with({ do: 'midAnswer' }, () => `Clients leave node ${id} in the middle of its answers`)
    .with({ do: 'flood' }, () => `A client opens too many connections to node ${id}`)
    .with({ do: 'hostile' }, () => `A client sends invalid requests to node ${id}`)
    .exhaustive()

export function markOfFault(
  fault: Fault,
  idOf: (target: Target) => number | undefined,
): TraceMark | undefined {
  const node = ('node' in fault ? idOf(fault.node) : undefined) ?? WHOLE_CLUSTER
  const words = wordsOf(fault, node, (targets) => {
    const ids = targets.flatMap((target) => idOf(target) ?? [])
    return `${ids.length === 1 ? 'node' : 'nodes'} ${ids.join(', ')}`
  })
  if (words === undefined) return undefined
  const lasting = 'forMs' in fault ? ` (${seconds(fault.forMs)})` : ''
  return { node, what: fault.do === 'pause' ? 'freeze' : 'fault', text: `${words}${lasting}.` }
}
