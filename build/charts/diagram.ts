/**
 * Draws a chart as Mermaid state diagrams. Mermaid lays nested states out badly, so each diagram
 * shows one level: first the chart's outer states, then the inside of each larger state.
 */
import type { AnyStateMachine, AnyStateNode } from 'xstate'
import { ANY_STATE, type Arrow, arrowsIn, type Box, crowdedStarts, START } from './arrows.ts'
import { childrenOf, statesFrom } from './charts.ts'

/** A state with more inner states gets a diagram of its own. */
const INNER_STATES_MAX = 2
/** A diagram with more guarded events leaves their guards out. */
const GUARDED_ARROWS_MAX = 17
const LABEL_COLUMNS = 24
/** On curved arrows, Mermaid prints neighbouring labels over each other. */
const STRAIGHT_ARROWS = '%%{init: {"flowchart": {"curve": "linear"}}}%%'

export type Diagram = {
  /** The path of the state whose inside is drawn. It is empty for the whole chart. */
  inside: string
  mermaid: string
  /** Sentences on what the diagram leaves out. */
  notes: string[]
}

export const diagramsOf = ({ root }: AnyStateMachine): Diagram[] =>
  statesFrom(root)
    .filter((state) => state === root || hasOwnDiagram(state))
    .map(diagramOf)

/** The regions of a parallel state are drawn together, in the diagram of that state. */
const hasOwnDiagram = (state: AnyStateNode): boolean =>
  state.parent?.type !== 'parallel' && statesFrom(state).length - 1 > INNER_STATES_MAX

function diagramOf(scope: AnyStateNode): Diagram {
  const { lines, dashed, notes } = scope.type === 'parallel' ? regionsOf(scope) : levelOf(scope, '')
  if (dashed.length > 0) {
    lines.push('classDef dashed fill:none,stroke-dasharray:4', `class ${dashed.join(',')} dashed`)
  }
  const mermaid = [STRAIGHT_ARROWS, 'stateDiagram-v2', ...lines.map(indent)].join('\n')
  return { inside: scope.path.join('.'), mermaid, notes }
}

/** `dashed` has the ids of the boxes that are not states of the level. */
type Drawn = { lines: string[]; dashed: string[]; notes: string[] }

function regionsOf(parallel: AnyStateNode): Drawn {
  const drawn: Drawn = {
    lines: ['direction LR'],
    dashed: [],
    notes: ['These regions are active together.'],
  }
  for (const region of childrenOf(parallel)) {
    const { lines, dashed, notes } = levelOf(region, `${region.key}_`)
    drawn.lines.push(`state ${region.key} {`, ...['direction LR', ...lines].map(indent), '}')
    drawn.dashed.push(...dashed)
    drawn.notes.push(...notes)
  }
  return drawn
}

/** `prefix` keeps the ids of two regions apart. */
function levelOf(level: AnyStateNode, prefix: string): Drawn {
  const idOf = (box: Box): string => {
    if (typeof box === 'string') return box === START ? box : prefix + box
    return prefix + (box.parent === level ? box.key : `to_${box.path.join('_')}`)
  }
  const { arrows, notes } = simplified(level)
  const boxes = new Set<Box>([
    ...childrenOf(level),
    ...arrows.flatMap(({ from, to }) => [from, to]),
  ])
  const lines: string[] = []
  const dashed: string[] = []
  for (const box of boxes) {
    if (box === START) continue
    const isInside = box !== ANY_STATE && box.parent === level
    const name = box === ANY_STATE ? 'any state' : box.key
    const caption = isInside ? captionOf(box, arrows) : name
    lines.push(caption === idOf(box) ? caption : `state "${caption}" as ${idOf(box)}`)
    if (!isInside) dashed.push(idOf(box))
  }
  const between = arrows.filter(({ from, to }) => from !== to)
  for (const [ends, alike] of Map.groupBy(
    between,
    ({ from, to }) => `${idOf(from)} --> ${idOf(to)}`,
  )) {
    const label = [...Map.groupBy(alike, ({ event }) => event)].map(labelOf).join(',<br>')
    lines.push(label ? `${ends}: ${label}` : ends)
  }
  for (const state of childrenOf(level)) {
    if (state.type === 'final') lines.push(`${idOf(state)} --> [*]`)
  }
  return { lines, dashed, notes }
}

/** The arrows of a level, without the details that would make a large diagram unreadable. */
function simplified(level: AnyStateNode): { arrows: Arrow[]; notes: string[] } {
  let arrows = arrowsIn(level)
  const notes: string[] = []
  const [initial] = level.initial.target
  const guarded = crowdedStarts(level, arrows)
  if (guarded.length > 0) {
    const names = new Set(guarded.map(({ to }) => `\`${to.key}\``))
    notes.push(`Without an event, \`${initial?.key}\` can also lead to ${[...names].join(', ')}.`)
    arrows = arrows.filter((arrow) => !guarded.includes(arrow))
  }
  const detailed = arrows.filter(
    ({ from, event, guard }) => guard && event !== 'always' && from !== ANY_STATE,
  )
  if (detailed.length > GUARDED_ARROWS_MAX) {
    notes.push('To stay readable, this diagram leaves out most guards.')
    arrows = arrows.map((arrow) => (detailed.includes(arrow) ? { ...arrow, guard: '' } : arrow))
  }
  return { arrows, notes }
}

/** One event with all the guards under which it follows an arrow. */
function labelOf([event, arrows]: [string, Arrow[]]): string {
  const all = [...new Set(arrows.map(({ guard }) => guard))]
  if (all.includes('')) return event
  // `a and b` adds nothing to `a`.
  const guards = all.filter((guard) => !all.some((other) => guard.startsWith(`${other} and `)))
  const condition = guards.map((guard) => wrap(`[${guard}]`)).join(' or<br>')
  return event === 'always' ? condition : `${event}<br>${condition}`
}

/** Mermaid prints the label of a loop over other labels, so the state's box lists its loops. */
function captionOf(state: AnyStateNode, arrows: Arrow[]): string {
  const inner = childrenOf(state).map(({ key }) => key)
  const name = hasOwnDiagram(state)
    ? [`${state.key} …`]
    : [state.key, ...(inner.length > 0 ? [`(${inner.join(', ')})`] : [])]
  const loops = arrows.filter(({ from, to }) => from === state && to === state)
  return [...name, ...new Set(loops.map(({ event }) => `↻ ${event}`))].join('<br>')
}

const wrap = (text: string): string =>
  text.replace(new RegExp(`(?=.{${LABEL_COLUMNS + 1}})(.{1,${LABEL_COLUMNS}}) `, 'g'), '$1<br>')

const indent = (line: string): string => `  ${line}`
