/**
 * Composes the picture of a chart for the console, from the innermost states outwards. As in the
 * diagrams of the manual, arrows connect only the children of one state, so none crosses a border.
 */

import type { AnyStateNode, AnyTransitionDefinition } from 'xstate'
import {
  anyName,
  COMPACT_FRAME,
  FRAME,
  type LaidOutChart,
  LINE_PX,
  NAME_PX,
  type Point,
  type StateBox,
} from '../../console/model/drawing.ts'
import { ANY_STATE, type Arrow, arrowsIn, crowdedStarts, guardOf, START } from './arrows.ts'
import { alternativesOf, childrenOf, eventOf, statesFrom } from './charts.ts'
import type { LayOut, Size } from './layouts.ts'
import { wordsOf } from './words/words.ts'

type Style = {
  layOut: LayOut
  /** An arrow names its transitions by their indexes in this list. */
  transitions: AnyTransitionDefinition[]
  isCompact: boolean
  /** The state whose inside the picture shows. */
  top: AnyStateNode
  /** Whether the children of `top` hide their inner states. */
  folds: boolean
}

/** Names are larger and bolder than labels. */
const NAME_SCALE = 1.1
const PADDING_PX = 12
const LABEL_LETTERS_MAX = 24

/** Regions stand side by side, and other states above each other. */
const innerFrameOf = ({ parent }: AnyStateNode): Size =>
  parent?.type === 'parallel' ? { width: 240, height: 230 } : { width: 560, height: 150 }

export const pathOf = (state: AnyStateNode): string => state.path.join('.')

export const insideOf = (state: AnyStateNode, style: Style): Promise<LaidOutChart> =>
  state.type === 'parallel' ? regionsOf(state, style) : levelOf(state, style)

async function regionsOf(parallel: AnyStateNode, style: Style): Promise<LaidOutChart> {
  const regions: LaidOutChart[] = []
  for (const region of childrenOf(parallel)) regions.push(await stateOf(region, [], style))
  const height = Math.max(...regions.map((region) => region.height))
  const parts: LaidOutChart[] = []
  let [x, y, width] = [0, 0, 0]
  for (const region of regions) {
    if (x > 0 && x + region.width > FRAME.width) [x, y] = [0, y + height + PADDING_PX]
    const boxes = region.boxes.map((box, index) => (index === 0 ? { ...box, height } : box))
    parts.push(moved({ ...region, boxes }, [x, y]))
    width = Math.max(width, x + region.width)
    x += region.width + PADDING_PX
  }
  return joined({ width, height: y + height }, parts)
}

async function levelOf(level: AnyStateNode, style: Style): Promise<LaidOutChart> {
  const isTop = level === style.top
  // If an outer arrow with a guard enters an inner state directly, that guard is not repeated inside.
  const inner = arrowsIn(level).filter(({ from, event }) => from !== START || event !== 'always')
  const all = isTop ? [...inner.map((arrow) => restarting(level, arrow)), ...exitsOf(level)] : inner
  const [crowded] = crowdedStarts(level, all)
  const starts = all.filter(({ from }) => from === crowded?.from)
  const exits = isTop ? [] : all.filter(({ to }) => to.parent !== level)
  const between = all.filter(
    (arrow) => arrow.from !== arrow.to && !starts.includes(arrow) && !exits.includes(arrow),
  )
  const hasAny = between.some(({ from }) => from === ANY_STATE)
  const targetOf = ({ to }: Arrow) => (to.parent === level ? to : enteredFrom(level, to))
  const outside = [...new Set(between.map(targetOf))].filter(({ parent }) => parent !== level)
  const ends = [START, ...childrenOf(level), ...outside, ANY_STATE]
  const parts = [boxOf('start', level, { width: 10, height: 10 })]
  for (const child of childrenOf(level)) {
    const isOwn = ({ transition }: Arrow) => transition?.source === child
    const notes = [
      ...phrasesOf(starts.filter(isOwn)),
      ...new Set(exits.filter(isOwn).map((arrow) => targetOf(arrow).key)),
    ].map((note) => `→ ${note}`)
    parts.push(await stateOf(child, style.isCompact ? [] : notes, style))
  }
  for (const state of outside) parts.push(boxOf('outside', state, sizeOf(state.key, [])))
  if (hasAny)
    parts.push(boxOf('any', level, { ...sizeOf(anyName(level.path.at(-1)), []), height: 22 }))
  const merged = Map.groupBy(
    between,
    (it) => `${ends.indexOf(it.from)} ${ends.indexOf(targetOf(it))}`,
  )
  const arrows = [...merged].map(([key, alike]) => {
    const [from = 0, to = 0] = key.split(' ').map(Number)
    const lines = style.isCompact ? [] : labelOf(alike)
    const label = { width: widthOf(lines) + 6, height: lines.length * LINE_PX + 4 }
    return { from, to, alike, lines, label: lines.length > 0 ? label : undefined }
  })
  const layout = await style.layOut({
    boxes: parts,
    arrows,
    frame: style.isCompact ? COMPACT_FRAME : isTop ? FRAME : innerFrameOf(level),
    // A level with many states fits its frame only if the arrows lie closer.
    gap: style.isCompact ? 9 : parts.length > 12 ? 8 : 12,
  })
  const placed = parts.map((part, index) => moved(part, layout.boxes[index] ?? [0, 0]))
  const picture = joined(layout, placed)
  for (const [index, { from, alike, lines, label }] of arrows.entries()) {
    const { points = [], label: [x, y] = [0, 0] } = layout.arrows[index] ?? {}
    const source = ends[from]
    picture.arrows.push({
      from: typeof source === 'object' ? pathOf(source) : undefined,
      points,
      label: label && { ...label, x, y, lines },
      transitions: alike.flatMap(({ transition }) =>
        transition ? style.transitions.indexOf(transition) : [],
      ),
    })
  }
  return picture
}

/** An arrow that re-enters the level ends at its initial state. */
const restarting = (level: AnyStateNode, arrow: Arrow): Arrow =>
  arrow.to === level ? { ...arrow, to: level.initial.target[0] ?? level } : arrow

/** The transitions by which the level is left from any of its states. */
const exitsOf = (level: AnyStateNode): Arrow[] =>
  alternativesOf(level)
    .flat()
    .flatMap((transition) => {
      const [to] = transition.target ?? []
      if (to === undefined || statesFrom(level).includes(to)) return []
      return {
        from: ANY_STATE,
        to,
        event: eventOf(transition),
        guard: guardOf(transition),
        transition,
      }
    })

/** The outermost state that is entered on the way from this level to the target. */
const enteredFrom = (level: AnyStateNode, target: AnyStateNode): AnyStateNode =>
  target.parent === undefined || statesFrom(target.parent).includes(level)
    ? target
    : enteredFrom(level, target.parent)

async function stateOf(state: AnyStateNode, notes: string[], style: Style): Promise<LaidOutChart> {
  const { width, height } = sizeOf(state.key, notes)
  if (childrenOf(state).length === 0)
    return boxOf(state.type === 'final' ? 'final' : 'state', state, { width, height }, notes)
  if (style.folds) {
    // The second line names the inner state that is active.
    const leaves = statesFrom(state).filter((each) => childrenOf(each).length === 0)
    const widest = widthOf([...leaves.map(({ key }) => key), '00 states']) + PADDING_PX
    const folded = boxOf('folded', state, {
      width: Math.max(width, widest),
      height: NAME_PX + LINE_PX,
    })
    return { ...folded, boxes: folded.boxes.map((box) => ({ ...box, inner: leaves.length })) }
  }
  const inside = await insideOf(state, style)
  const size = {
    width: Math.max(width, inside.width + 2 * PADDING_PX),
    height: height + inside.height + PADDING_PX,
  }
  return joined(size, [
    boxOf(state.parent?.type === 'parallel' ? 'region' : 'outer', state, size, notes),
    moved(inside, [Math.round((size.width - inside.width) / 2), height]),
  ])
}

const sizeOf = (name: string, notes: string[]): Size => ({
  width: Math.max(Math.ceil(widthOf([name]) * NAME_SCALE), widthOf(notes)) + 2 * PADDING_PX,
  height: NAME_PX + notes.length * LINE_PX,
})

const phrasesOf = (arrows: Arrow[]): string[] => [
  ...new Set(arrows.flatMap((arrow) => wordsOf(arrow) ?? [])),
]

/** Each reason to follow the arrow begins a line. */
function labelOf(alike: Arrow[]): string[] {
  return phrasesOf(alike).flatMap((phrase, index) => wrapped(index > 0 ? `or ${phrase}` : phrase))
}

/** Breaks a text into as few lines as possible, of about the same length. */
function wrapped(text: string): string[] {
  const within = (letters: number) =>
    text.match(new RegExp(`\\S.{0,${letters - 1}}(?= |$)|\\S+`, 'g')) ?? []
  let letters = LABEL_LETTERS_MAX
  while (letters > 1 && within(letters - 1).length === within(letters).length) letters--
  return within(letters)
}

/** At 12 px, in the widest of the page's fonts. */
const LETTERS_PX: [RegExp, number][] = [
  [/[ijl ,.]/, 3.6],
  [/[frtI-]/, 4.7],
  [/[wA-Z→]/, 9.8],
  [/m/, 11.7],
]
const letterPx = (letter: string): number =>
  LETTERS_PX.find(([letters]) => letters.test(letter))?.[1] ?? 7.3

const widthOf = (lines: string[]): number =>
  Math.ceil(
    Math.max(0, ...lines.map((line) => [...line].reduce((sum, each) => sum + letterPx(each), 0))),
  )

const boxOf = (
  kind: StateBox['kind'],
  state: AnyStateNode,
  size: Size,
  notes: string[] = [],
): LaidOutChart => ({
  ...size,
  boxes: [{ kind, path: pathOf(state), x: 0, y: 0, ...size, notes }],
  arrows: [],
})

const joined = ({ width, height }: Size, parts: LaidOutChart[]): LaidOutChart => ({
  width,
  height,
  boxes: parts.flatMap(({ boxes }) => boxes),
  arrows: parts.flatMap(({ arrows }) => arrows),
})

const moved = (picture: LaidOutChart, [right, down]: Point): LaidOutChart => ({
  ...picture,
  boxes: picture.boxes.map((box) => ({ ...box, x: box.x + right, y: box.y + down })),
  arrows: picture.arrows.map(({ points, label, ...arrow }) => ({
    ...arrow,
    points: points.map(([x, y]) => [x + right, y + down]),
    label: label && { ...label, x: label.x + right, y: label.y + down },
  })),
})
