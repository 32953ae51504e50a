/** Joins the present states of some entities with their recorded changes. */
import { changesState, type Entity } from '../../../../observe/model/events.ts'
import { keyOf, type StateList } from '../../../../observe/model/states.ts'
import type { OfNode } from '../../../model/charts.ts'
import { isSameEntity } from './states.ts'
import type { Change } from './trail.ts'

export type Row = { node: number; entity: Entity; state: string }

/** `state` is empty if the chart does not run, or its node does not answer. */
export type Member = Row & { changes: Change[] }

/** A list of transitions that no longer grows, and the one of them that the page shows. */
export type Held = { events: Change[]; index: number }

export const rowsOf = (lists: OfNode<StateList>[]): Row[] =>
  lists.flatMap(({ node, answer }) => answer.rows.map((row) => ({ node, ...row })))

const concerns = (a: Omit<Row, 'state'>) => (b: Omit<Row, 'state'>) =>
  a.node === b.node && isSameEntity(a.entity, b.entity)

/** An entity that has ended stays a member as long as its changes are known. */
export function membersOf(rows: Row[], changes: Change[], held: Held | undefined): Member[] {
  const all = [...rows]
  for (const { node, entity } of held?.events ?? changes)
    if (!all.some(concerns({ node, entity }))) all.push({ node, entity, state: '' })
  return all
    .map((row) => (held ? asHeld(row, held) : { ...row, changes: changes.filter(concerns(row)) }))
    .sort((a, b) => a.node - b.node)
}

function asHeld(row: Row, { events, index }: Held): Member {
  const before = events.slice(0, index + 1).filter(concerns(row))
  const next = events.slice(index + 1).find(concerns(row))
  const last = before.at(-1)
  const state = last ? keyOf(last.to) : next ? keyOf(next.from) : row.state
  return { ...row, state, changes: before.filter(changesState) }
}
