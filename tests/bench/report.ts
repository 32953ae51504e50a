/**
 * Stores the results of comparisons in `figures.json` and those of sizes in `scale.json`, and writes the
 * pages and plots from them. Each comparison or size is added when it is finished. Results of several machines stand side by side, since only
 * the ratio of runs on the same machine matters.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Machine } from './machine.ts'
import { detailsPage } from './pages/details.ts'
import { plotsOf } from './pages/plots.ts'
import type { Reason } from './pages/reasons.ts'
import { scalePages } from './pages/scale.ts'
import { summaryPage } from './pages/summary.ts'
import type { SizedResult } from './scale/sized.ts'
import type { Form } from './systems/system.ts'
import type { BothFences, Row } from './table.ts'
import { workloads } from './workloads/catalogue.ts'

/** One comparison, with the brokers that were fenced during it. */
export type Part = {
  workload: string
  form: Form
  heat: string
  at: string
  machine: Machine
  scale: number
  fences: BothFences
  rows: Row[]
}

type Report = { parts: Part[] }

const FIGURES_FILE = 'figures.json'
const SCALE_FILE = 'scale.json'

function jsonIn<T>(folder: string, name: string): T | undefined {
  const file = join(folder, name)
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as T) : undefined
}

const partsIn = (folder: string): Part[] => jsonIn<Report>(folder, FIGURES_FILE)?.parts ?? []

const sizedResultsIn = (folder: string): SizedResult[] => jsonIn(folder, SCALE_FILE) ?? []

function store(folder: string, name: string, results: Report | SizedResult[]): void {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, name), `${JSON.stringify(results, null, 2)}\n`)
  writePages(folder)
}

export const writeReport = (folder: string, measured: Part): void =>
  store(folder, FIGURES_FILE, { parts: added(partsIn(folder), measured) })

/** Replaces the result of the same workload, system and size. Samsa's sizes come first. */
export function writeSizedResult(folder: string, measured: SizedResult): void {
  const sizeOf = ({ workload, system, partitions }: SizedResult) =>
    `${workload} ${system} ${partitions}`
  const kept = sizedResultsIn(folder).filter((result) => sizeOf(result) !== sizeOf(measured))
  const results = [...kept, measured].sort(
    (a, b) => b.system.localeCompare(a.system) || a.partitions - b.partitions,
  )
  store(folder, SCALE_FILE, results)
}

/** The text of each page and plot by its file name, from the results and reasons in the folder. */
export function pagesOf(folder: string): Record<string, string> {
  const parts = partsIn(folder)
  const ofScale = scalePages(sizedResultsIn(folder))
  if (parts.length === 0) return ofScale
  const reasons = jsonIn<Reason[]>(folder, 'reasons.json') ?? []
  const plots = plotsOf(parts.flatMap(({ rows }) => rows))
  return {
    'README.md': summaryPage(parts, reasons, plots, 'scale.md' in ofScale),
    'tables.md': detailsPage(parts, reasons),
    ...Object.fromEntries(plots.map(({ file, svg }) => [file, svg])),
    ...ofScale,
  }
}

export function writePages(folder: string): void {
  const pages = pagesOf(folder)
  for (const name of readdirSync(folder)) if (name.endsWith('.svg')) rmSync(join(folder, name))
  for (const [name, text] of Object.entries(pages)) writeFileSync(join(folder, name), text)
}

/** Kafka's medians from an earlier comparison with either form, or `undefined`. */
export function keptFigures(folder: string, wanted: Pick<Part, 'workload' | 'heat' | 'scale'>) {
  const part = partsIn(folder).find(
    ({ workload, heat, scale }) =>
      workload === wanted.workload && heat === wanted.heat && scale === wanted.scale,
  )
  return part && Object.fromEntries(part.rows.map(({ figure, theirs }) => [figure, theirs]))
}

/** Results of another scale are replaced. */
function added(before: readonly Part[], measured: Part): Part[] {
  const kept = before.filter(
    (part) => part.scale === measured.scale && keyOf(part) !== keyOf(measured),
  )
  const order = new Map(workloads.map(({ name }, index) => [name, index]))
  return [...kept, measured].sort((a, b) => order.get(a.workload)! - order.get(b.workload)!)
}

const keyOf = ({ workload, form, heat }: Part) => `${workload} ${form} ${heat}`
