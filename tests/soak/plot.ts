/** Draws the latency of writes over time as SVG, with a lane for each area of faults. */

import { median } from '../bench/statistics.ts'
import type { Write } from './check/history.ts'
import type { Fault } from './faults.ts'

export type Mark = {
  from: number
  healedAt: number
  kinds: { name: string; area: Fault['area'] }[]
}

const [LEFT, WIDTH, TOP, DECADE, LANE] = [70, 900, 35, 45, 15]
const LEVELS = ['1 ms', '10 ms', '100 ms', '1 s', '10 s', '100 s']
const BOTTOM = TOP + DECADE * (LEVELS.length - 1)
const COLOURS = {
  node: '#d55e00',
  NATS: '#009e73',
  link: '#0072b2',
  disk: '#cc79a7',
  load: '#56b4e9',
  operator: '#e69f00',
}
const AREAS = Object.keys(COLOURS)

const yOf = (ms: number) => Math.round(BOTTOM - DECADE * Math.log10(Math.max(1, ms)))
const laneOf = (at: number) => BOTTOM + 12 + at * LANE
const label = (x: number, y: number, text: string, anchor = 'end') =>
  `<text x="${x}" y="${y}" text-anchor="${anchor}">${text}</text>`

export function plot(writes: Write[], marks: Mark[]): string {
  const start = marks[0]!.from
  const length = writes.at(-1)!.sentAt - start
  const xOf = (time: number) => LEFT + Math.round((WIDTH * (time - start)) / length)
  const shown = writes.filter((each) => each.answer && !each.transaction && each.sentAt >= start)
  const columns = [...Map.groupBy(shown, ({ sentAt }) => xOf(sentAt))]
  const line = (colour: string, of: (latencies: number[]) => number) => {
    const points = columns.map(
      ([x, all]) => `${x},${yOf(of(all.map((each) => each.answeredAt! - each.sentAt)))}`,
    )
    return `<polyline fill="none" stroke="${colour}" points="${points.join(' ')}"/>`
  }
  const everyMs = 60_000 * Math.ceil(length / 60_000 / 14)
  const ticks = Array.from({ length: Math.ceil(length / everyMs) }, (_, at) => at * everyMs)
  const height = laneOf(AREAS.length) + 25
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${LEFT + WIDTH + 25} ${height}" font-family="sans-serif" font-size="12">`,
    '<title>Latency of writes</title>',
    '<rect width="100%" height="100%" fill="white"/>',
    label(
      LEFT,
      20,
      'Time until a write is answered: the median (black) and the slowest (grey). The faults are below.',
      'start',
    ),
    ...LEVELS.flatMap((text, power) => [
      `<path d="M${LEFT} ${yOf(10 ** power)}h${WIDTH}" stroke="#e5e5e5"/>`,
      label(LEFT - 8, yOf(10 ** power) + 4, text),
    ]),
    line('#aaa', (all) => Math.max(...all)),
    line('black', median),
    ...AREAS.map((area, at) => label(LEFT - 8, laneOf(at) + 10, area)),
    ...marks.flatMap(({ from, healedAt, kinds }) =>
      kinds.map(({ name, area }) => {
        const place = `x="${xOf(from)}" y="${laneOf(AREAS.indexOf(area))}"`
        const size = `width="${Math.max(1, xOf(healedAt) - xOf(from))}" height="${LANE - 3}"`
        return `<rect ${place} ${size} fill="${COLOURS[area]}"><title>${name}</title></rect>`
      }),
    ),
    ...ticks.map((ms) => label(xOf(start + ms), height - 10, `${ms / 60_000} min`, 'middle')),
    '</svg>\n',
  ].join('\n')
}
