/** The nodes of a cluster. Tests add and remove them while clients use it. */

import { UnregisterBroker } from '../../transport/messages/64-unregister-broker.ts'
import { UserError } from '../../util/user-error.ts'
import type { NodeDirs } from '../data-directory/node-directories.ts'
import type { Kit } from '../kit.ts'
import type { ClusterNode, EmbeddedNode } from './member.ts'
import { NODES_MAX } from './start-options.ts'

type Role = 'broker' | 'controller'

export type EmbeddedNodes = ReturnType<typeof memberList>

export const addressesOf = (all: readonly EmbeddedNode[]): string[] =>
  all.flatMap((member) => member.address() ?? [])

/** @param all - is changed in place, because the kit and the console read it, too */
export function memberList(
  all: EmbeddedNode[],
  { kit, nodeDirs }: { kit: Kit; nodeDirs: NodeDirs },
  create: (id: number, role: Role) => EmbeddedNode,
) {
  const nodes = all.map(({ node }) => node)
  const first = new Set(all)
  /** Members of the first start that were removed since. */
  const removed = new Set<EmbeddedNode>()
  const firstId = Math.min(...nodes.map(({ id }) => id))
  let lastId = Math.max(...nodes.map(({ id }) => id))

  function byId(id: number): EmbeddedNode {
    const found = all.find(({ node }) => node.id === id)
    const ids = nodes.map((node) => node.id).join(', ')
    if (found === undefined) throw new UserError(`there is no node ${id}, only ${ids}`)
    return found
  }

  function enter(member: EmbeddedNode): EmbeddedNode {
    if (member.isBroker) nodeDirs.noteBroker(member.node.id, true)
    all.push(member)
    nodes.push(member.node)
    return member
  }

  return {
    all,
    nodes,
    byId,
    isFirst: (member: EmbeddedNode) => first.has(member),
    /** A filter may name a broker that the test has removed, or the one that it is about to add. */
    checkBroker(id: number | undefined): void {
      if (id === undefined) return
      const isController = all.some(
        (member) => member.node.id === id && member.address() === undefined && member.isController,
      )
      if (isController) throw new UserError(`node ${id} is only a controller; name a broker`)
      if (id < firstId || id > lastId + 1) byId(id)
    },
    /** The new node does not run yet. */
    add(role: Role): EmbeddedNode {
      if (all.filter((each) => !first.has(each)).length >= NODES_MAX) {
        throw new UserError(`${NODES_MAX} nodes were added already; remove one first`)
      }
      let id = lastId + 1
      // A broker that an earlier run began to remove may still be registered, and have replicas.
      while (role === 'controller' && kit.image()?.brokers().has(id)) id++
      const member = create(id, role)
      lastId = id
      return enter(member)
    },
    async remove(member: EmbeddedNode): Promise<void> {
      if (member.node.isRunning()) await member.node.stop()
      const at = all.indexOf(member)
      if (at === -1) return
      if (member.isBroker) nodeDirs.noteBroker(member.node.id, false)
      all.splice(at, 1)
      nodes.splice(at, 1)
      if (first.has(member)) removed.add(member)
    },
    /** Adds the initial nodes again that were removed. */
    restore(): void {
      for (const member of removed) enter(member)
      removed.clear()
    },
  }
}

type Ports = { members: EmbeddedNodes; kit: Kit }

export async function addBroker({ members, kit }: Ports): Promise<ClusterNode> {
  const { node } = members.add('broker')
  await node.start()
  await kit.until.ready()
  return node
}

export async function removeBroker({ members, kit }: Ports, id: number): Promise<void> {
  const member = members.byId(id)
  if (!member.isBroker || kit.voters.isListed(id)) {
    throw new UserError(
      `node ${id} is a controller; call removeController(${id}) first, or kill it instead`,
    )
  }
  await members.remove(member)
  kit.operations.report({ call: 'removeBroker', node: id })
  await kit.client().request(UnregisterBroker, { brokerId: id })
}
