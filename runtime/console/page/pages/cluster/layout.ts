/** Places the controllers on a ring, and the other brokers in rows below it. Roles move no node. */

export type Side = 'above' | 'below' | 'left' | 'right'
/** `side` is where its label stands. It is absent if there is no room for one. */
export type Place = { x: number; y: number; radius: number; side?: Side | undefined }
export type Layout = { height: number; places: Map<number, Place>; rowsFrom?: number }

const LABEL_HEIGHT = 58
const LABEL_WIDTH = 116
const MARGIN = 22
const LABELLED_RING_MAX = 5
const LABELLED_ROWS_MAX = 2

function sideOf(angle: number, hasRoomBeside: boolean): Side {
  if (hasRoomBeside) return Math.cos(angle) < -0.1 ? 'left' : 'right'
  return Math.sin(angle) < -0.1 ? 'above' : 'below'
}

function ring(ids: number[], width: number, isAlone: boolean): Layout {
  const isLabelled = ids.length <= LABELLED_RING_MAX
  const hasRoomBeside = isLabelled && width >= 620 && ids.length > 1
  const largest = isAlone && width >= 620 ? 44 : 32
  const radius = isLabelled ? largest : Math.min(24, (Math.min(width, 460) * 1.05) / ids.length)
  const beside = hasRoomBeside
    ? radius + LABEL_WIDTH + 36
    : isLabelled
      ? LABEL_WIDTH / 2 + 8
      : radius + 14
  const reachX = Math.min(width / 2 - beside, isLabelled ? 210 : 300)
  const reachY = isLabelled ? (isAlone && hasRoomBeside ? 140 : 96) : Math.min(reachX, 175)
  // One node stands in the middle, two side by side, and more begin at the top.
  const first = ids.length === 2 ? Math.PI : -Math.PI / 2
  const points = ids.map((id, at) => {
    const angle = first + (2 * Math.PI * at) / ids.length
    if (ids.length === 1) return { id, x: 0, y: 0, side: isAlone ? 'below' : 'above' } as const
    const side = isLabelled ? sideOf(angle, hasRoomBeside) : undefined
    return { id, x: Math.cos(angle) * reachX, y: Math.sin(angle) * reachY, side }
  })
  const margin = radius + (isAlone ? 2 : 1.4) * MARGIN
  const labels = (side: Side) =>
    points.some((point) => point.side === side) ? LABEL_HEIGHT - MARGIN : 0
  const top = margin + labels('above') - Math.min(0, ...points.map(({ y }) => y))
  const height = top + Math.max(0, ...points.map(({ y }) => y)) + margin + labels('below')
  return {
    height,
    places: new Map(
      points.map(({ id, x, y, side }) => [id, { x: width / 2 + x, y: top + y, radius, side }]),
    ),
  }
}

function rows(ids: number[], width: number, top: number): Layout {
  const fitting = (cell: number) => Math.max(1, Math.floor((width - 16) / cell))
  const isLabelled = ids.length <= LABELLED_ROWS_MAX * fitting(LABEL_WIDTH)
  const radius = isLabelled ? 25 : 14
  const rowCount = Math.ceil(ids.length / fitting(isLabelled ? LABEL_WIDTH : 46))
  const perRow = Math.ceil(ids.length / rowCount)
  const stepX = Math.min(150, (width - 16) / perRow)
  const stepY = 2 * radius + (isLabelled ? LABEL_HEIGHT + 22 : 22)
  const places = ids.map((id, at): [number, Place] => {
    const row = Math.floor(at / perRow)
    const inRow = Math.min(perRow, ids.length - row * perRow)
    const x = width / 2 + ((at % perRow) - (inRow - 1) / 2) * stepX
    const y = top + MARGIN + 14 + radius + row * stepY
    return [id, { x, y, radius, side: isLabelled ? 'below' : undefined }]
  })
  return { height: top + MARGIN + 6 + rowCount * stepY, places: new Map(places) }
}

export function layoutOf(
  nodes: readonly { id: number; isController: boolean }[],
  width: number,
): Layout {
  const idsOf = (isController: boolean) =>
    nodes.filter((node) => node.isController === isController).map(({ id }) => id)
  const brokers = idsOf(false)
  const upper = ring(idsOf(true), width, brokers.length === 0)
  if (brokers.length === 0) return upper
  const lower = rows(brokers, width, upper.height)
  return {
    height: lower.height,
    rowsFrom: upper.height,
    places: new Map([...upper.places, ...lower.places]),
  }
}
