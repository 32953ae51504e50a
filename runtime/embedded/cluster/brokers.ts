/** Lets a cluster grow and shrink while clients use it. */

import { UnregisterBroker } from '../../../transport/schemas/64-unregister-broker.ts'
import { UserError } from '../../system/user-error.ts'
import { holdingProcess } from '../kit/common/hold.ts'
import type { Kit } from '../kit/kit.ts'
import { checkedNode } from './checked.ts'
import type { ClusterNode, Member } from './member.ts'
import { NODES_MAX } from './start-options.ts'

type Ports = {
  /** Changed in place, since other parts of the cluster share them. */
  members: Member[]
  nodes: ClusterNode[]
  create(id: number): Member
  kit: Kit
}

export function brokersOf({ members, nodes, create, kit }: Ports) {
  const first = new Set(members)
  /** Members of the first start that were removed since. */
  const removed = new Set<Member>()
  let lastId = Math.max(...nodes.map(({ id }) => id))

  for (const node of nodes) checkedNode(node)

  /** A test may name a broker that it has removed, or the one that it is about to add. */
  function checkKnown(id: number): void {
    const isController = members.some(
      (member) => member.node.id === id && member.address() === undefined && member.isController,
    )
    if (isController) throw new UserError(`node ${id} is only a controller; name a broker`)
    if (id < 1 || id > lastId + 1) find(id)
  }

  function find(id: number): ClusterNode {
    const found = nodes.find((node) => node.id === id)
    const ids = nodes.map((node) => node.id).join(', ')
    if (found === undefined) throw new UserError(`there is no node ${id}, only ${ids}`)
    return found
  }

  function enter(member: Member): void {
    members.push(member)
    nodes.push(member.node)
  }

  async function add(): Promise<ClusterNode> {
    if (members.filter((each) => !first.has(each)).length >= NODES_MAX) {
      throw new UserError(`${NODES_MAX} brokers were added already; remove one first`)
    }
    const member = create(++lastId)
    checkedNode(member.node)
    enter(member)
    await member.node.start()
    await kit.until.ready()
    return member.node
  }

  async function remove(id: number): Promise<void> {
    const { isRunning, stop } = find(id)
    const at = nodes.findIndex((node) => node.id === id)
    const [member] = members.slice(at, at + 1)
    if (member === undefined || member.isController) {
      throw new UserError(
        `node ${id} is a controller, so the cluster cannot lose it; kill it instead`,
      )
    }
    if (isRunning()) await stop()
    kit.operations.report({ call: 'removeBroker', node: id })
    members.splice(at, 1)
    nodes.splice(at, 1)
    if (first.has(member)) removed.add(member)
    await kit.client().request(UnregisterBroker, { brokerId: id })
  }

  return {
    find,
    checkKnown,
    add: () => holdingProcess(add()),
    remove: (id: number) => holdingProcess(remove(id)),
    /** Has exactly the nodes again with which the cluster began. */
    async restore(): Promise<void> {
      for (const member of members.filter((each) => !first.has(each))) await remove(member.node.id)
      for (const member of removed) enter(member)
      removed.clear()
    },
  }
}
