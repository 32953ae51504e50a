/** What a copy has done so far. It is exact at any time, so a copy that fails can say what it has written. */
import type { ReadRange } from '../records.ts'
import type { AddedSchema } from './to-registry.ts'

export type TopicReport = {
  /** The topic or file that is read. */
  from: string
  /** The topic or file that is written. */
  into: string
  isCreated: boolean
  records: number
  /** Records of a topic that did not pass the filters. */
  leftOut: number
  /** By partition of the source: all selected records before this offset are written. */
  next: Record<number, number>
  /** By partition of the source: where the copy begins and ends. */
  first: Record<number, number>
  end: Record<number, number>
  /** What the user may not expect, as sentences. */
  notes: string[]
}

export type CopyReport = { topics: TopicReport[]; schemas: AddedSchema[]; groups: string[] }

export type Copying = {
  report: CopyReport
  isDryRun: boolean
  /** Called after each change of the report. */
  onProgress(): void
}

/** @param range - absent for a file */
export function addTopic(
  { report }: Copying,
  from: string,
  into: string,
  range?: ReadRange,
): TopicReport {
  const [first, end] = [
    Object.fromEntries(range?.positions ?? []),
    Object.fromEntries(range?.ends ?? []),
  ]
  const topic = {
    from,
    into,
    isCreated: false,
    records: 0,
    leftOut: 0,
    first,
    next: { ...first },
    end,
    notes: [],
  }
  report.topics.push(topic)
  return topic
}

/** From 0 to 1; undefined if the end is not known. */
export function shareDone({ topics }: CopyReport): number | undefined {
  const sumOf = (name: 'first' | 'next' | 'end') =>
    topics.flatMap((topic) => Object.values(topic[name])).reduce((sum, each) => sum + each, 0)
  const all = sumOf('end') - sumOf('first')
  return all > 0 ? (sumOf('next') - sumOf('first')) / all : undefined
}
