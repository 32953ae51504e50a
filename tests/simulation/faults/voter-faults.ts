/**
 * An operator who adds and removes voters amid other faults (KIP-853). The quorum does not check that
 * a majority is left, so the operator does: it counts voters that are down, but no lost disks.
 */
import type { Voter } from '../../../actors/quorum/types.ts'
import { isSame, unknownDirectory } from '../../../machines/quorum/votes.ts'
import { AddRaftVoter } from '../../../transport/messages/80-add-raft-voter.ts'
import { RemoveRaftVoter } from '../../../transport/messages/81-remove-raft-voter.ts'
import { errorName } from '../../../transport/protocol/errors.ts'
import { type Client, NoAnswerError } from '../clients/client.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import type { Target } from '../world/script.ts'

export type Operator = {
  /** Removes the voter with the id of this controller, or else adds it. @returns false if it may not */
  change(node: SimNode): boolean
  /** Whether the quorum can spare the metadata log of this node now. */
  canSpare(node: SimNode): boolean
  /** The metadata log of this node may have lost records, so it may not vote for a while. */
  damaged(node: SimNode): void
}

/** Sends the request to a broker. @returns the name of the error */
export async function askForVoter(
  client: Client,
  change: 'add' | 'remove',
  { id: voterId, directoryId: voterDirectoryId }: SimNode,
  address = client.anyAddress(),
): Promise<string> {
  const voter = { clusterId: null, voterId, voterDirectoryId }
  const addition = { ...voter, timeoutMs: 5_000, listeners: [], ackWhenCommitted: true }
  const { errorCode } = await (change === 'add'
    ? client.request(address, AddRaftVoter, 1, addition)
    : client.request(address, RemoveRaftVoter, 0, voter))
  return errorName(errorCode)
}

export function createOperator(ports: {
  cluster: SimCluster
  find(target: Target): SimNode | undefined
  client(name: string): Client
  fail(why: unknown): void
}): Operator {
  const { cluster, find, fail } = ports
  const damaged = new Set<SimNode>()
  let client: Client | undefined

  function isIntact(voter: Voter): boolean {
    const node = cluster.node(voter.id)
    if (node.running && node.parts?.quorum.rpc.replica.log.isSuspect() === false) {
      damaged.delete(node)
    }
    // A static voter counts as an empty disk until it has joined the cluster (R23).
    const { quorum } = node.parts ?? {}
    const isEmpty = quorum?.rpc.replica.newVoter !== undefined || quorum?.endOffset() === 0
    const isStatic = voter.directoryId === unknownDirectory
    return isSame(voter, node) && !damaged.has(node) && !(isStatic && isEmpty)
  }

  return {
    change(node) {
      const quorum = find('controller')?.parts?.quorum
      if (quorum === undefined || !node.isController) return false
      const voter = quorum.voters().find(({ id }) => id === node.id)
      if (voter === undefined) {
        client ??= ports.client('operator')
        askForVoter(client, 'add', node).catch((why: unknown) => {
          if (!(why instanceof NoAnswerError)) fail(why)
        })
        return true
      }
      const left = quorum.voters().filter((other) => other !== voter)
      const leader = cluster.node(quorum.self.id)
      if (left.filter(isIntact).length * 2 <= left.length || leader.machine.isPaused()) return false
      // A request could arrive after a disk was lost, so call the leader directly.
      leader.machine.touch()
      void quorum.rpc.leadership()?.voterChanges.remove(voter)
      return true
    },
    canSpare(node) {
      if (!node.isController) return true
      const sets = cluster.nodes.map(({ parts }) => JSON.stringify(parts?.quorum.voters()))
      const voters = node.parts?.quorum.voters() ?? []
      const isSettled = new Set(sets).size === 1 && voters.every(isIntact)
      return isSettled && voters.length > 2 && voters.some(({ id }) => id === node.id)
    },
    damaged: (node) => void damaged.add(node),
  }
}
