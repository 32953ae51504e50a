/**
 * Chooses which partitions each member gets, after the assignor has decided how many. First, it prefers a
 * member whose rack has a replica of the partition (KIP-881). Second, it prefers the previous owner. A
 * "slot" is one partition to assign.
 */

import { invariant } from '../../../../../util/invariant.ts'
import { pushTo } from '../../../../../util/lists.ts'
import { forEachPausable, type Pausable } from '../../modern/pausable.ts'
import type { Assignee } from './pools.ts'

export type PartitionSlot = {
  partition: number
  racks: readonly string[]
  previous: Assignee | undefined
  /** The rack whose members will get the partition. It has a replica of the partition. */
  rack: Rack | undefined
  owner: Assignee | undefined
}

type Rack = {
  assignees: Assignee[]
  capacity: number
  /**
   * For each other rack: the partitions of this rack that could move there. Some of them may have moved
   * already.
   */
  movable: Map<Rack, PartitionSlot[]>
}

/**
 * Gives each partition an owner. The members' capacities must add up to the number of partitions.
 */
export function* assignSlots(slots: PartitionSlot[], assignees: Assignee[]): Pausable {
  const racks = racksOf(assignees)
  if (racks.size > 0) yield* chooseRacks(slots, racks)
  const byRack = Map.groupBy(slots, ({ rack }) => rack)
  for (const [name, rack] of racks) yield* fill(byRack.get(rack) ?? [], rack.assignees, name)
  yield* fill(byRack.get(undefined) ?? [], assignees)
}

function* fill(slots: PartitionSlot[], assignees: Assignee[], rackId?: string): Pausable {
  yield* forEachPausable(slots, (slot) => {
    const { previous } = slot
    if (previous === undefined || previous.capacity === 0) return
    if (rackId === undefined || previous.member.rackId === rackId) give(slot, previous)
  })
  let next = 0
  yield* forEachPausable(slots, (slot) => {
    if (slot.owner !== undefined) return
    while (assignees[next]?.capacity === 0) next++
    give(slot, assignees[next])
  })
}

function give(slot: PartitionSlot, assignee: Assignee | undefined): void {
  invariant(assignee !== undefined, 'the members have room for all partitions')
  slot.owner = assignee
  assignee.capacity--
}

function racksOf(assignees: Assignee[]): Map<string, Rack> {
  const racks = new Map<string, Rack>()
  for (const assignee of assignees) {
    const { rackId } = assignee.member
    if (rackId === null) continue
    const rack: Rack = racks.get(rackId) ?? { assignees: [], capacity: 0, movable: new Map() }
    racks.set(rackId, rack)
    rack.assignees.push(assignee)
    rack.capacity += assignee.capacity
  }
  return racks
}

/**
 * Chooses a rack for as many partitions as possible (a maximum matching). The rack must have a
 * replica of the partition. The rack of the previous owner is tried first.
 */
function* chooseRacks(slots: PartitionSlot[], racks: Map<string, Rack>): Pausable {
  /**
   * The racks in which `freeCapacity` has searched for room. If a search fails, the racks that it has
   * visited will stay full. So they remain in this set, and later searches skip them.
   */
  const visited = new Set<Rack>()

  function put(slot: PartitionSlot, rack: Rack) {
    if (slot.rack !== undefined) slot.rack.capacity++
    slot.rack = rack
    rack.capacity--
    for (const name of slot.racks) {
      const other = racks.get(name)
      if (other !== undefined && other !== rack) pushTo(rack.movable, other, slot)
    }
  }

  function freeCapacity(rack: Rack): boolean {
    if (rack.capacity > 0) return true
    if (visited.has(rack)) return false
    visited.add(rack)
    for (const [other, movable] of rack.movable) {
      while (movable.length > 0 && movable.at(-1)?.rack !== rack) movable.pop()
      const slot = movable.at(-1)
      if (slot === undefined || !freeCapacity(other)) continue
      put(slot, other)
      visited.clear()
      return true
    }
    return false
  }

  const kept = new Map<Assignee, number>()
  yield* forEachPausable(slots, (slot) => {
    const { previous } = slot
    if (!previous?.member.rackId || !slot.racks.includes(previous.member.rackId)) return
    const count = kept.get(previous) ?? 0
    const rack = racks.get(previous.member.rackId)
    if (rack === undefined || count === previous.capacity) return
    kept.set(previous, count + 1)
    put(slot, rack)
  })
  yield* forEachPausable(slots, (slot) => {
    if (slot.rack !== undefined) return
    const near = slot.racks.map((name) => racks.get(name))
    const rack =
      near.find((one) => one && one.capacity > 0) ?? near.find((one) => one && freeCapacity(one))
    if (rack !== undefined) put(slot, rack)
  })
}
