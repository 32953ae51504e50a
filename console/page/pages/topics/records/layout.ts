/**
 * The decoders and columns of a topic. The browser remembers them, and the address has them too,
 * because the filters of a link depend on the decoders.
 */
import { useLayoutEffect } from 'preact/hooks'
import { type Decoders, decoderNames } from '../../../../../runtime/client/filter/decoders.ts'
import { COLUMNS_MAX, type FieldColumn } from '../../../../model/records.ts'
import { parameter, setQuery } from '../../../browser/route.ts'

export type RecordLayout = { decoders: Decoders; columns: FieldColumn[] }

const names = ['keyDecoder', 'valueDecoder', 'columns'] as const
type Query = Record<(typeof names)[number], string>

const isInAddress = (): boolean => names.some((name) => parameter(name) !== '')

/** A browser may deny access to its storage. The URL then still holds the layout. */
function withStorage<T>(work: (storage: Storage) => T): T | undefined {
  try {
    return work(localStorage)
  } catch {
    return undefined
  }
}

export const columnTitle = ({ part, path }: FieldColumn): string => `${part}.${path}`

/** Users of JSONPath and jq write `$.items[*].sku` and `.items[].sku` for `items.sku`. */
export const plainPath = (typed: string): string => typed.trim().replace(/^\$?\.|\[\*?\]/g, '')

function columnsIn(text: string): FieldColumn[] {
  try {
    const titles = [...new Set<string>(JSON.parse(text))].slice(0, COLUMNS_MAX)
    return titles.flatMap((title) => {
      const part = title.startsWith('key.') ? 'key' : 'value'
      return title.startsWith(`${part}.`) ? { part, path: title.slice(part.length + 1) } : []
    })
  } catch {
    return []
  }
}

export function recordLayoutOf(topic: string): RecordLayout {
  const stored = new URLSearchParams(withStorage((all) => all.getItem(`topic ${topic}`)) ?? '')
  const read = (name: keyof Query) => (isInAddress() ? parameter(name) : (stored.get(name) ?? ''))
  const decoder = (name: keyof Query) => decoderNames.find((each) => each === read(name)) ?? 'auto'
  return {
    decoders: { key: decoder('keyDecoder'), value: decoder('valueDecoder') },
    columns: columnsIn(read('columns')),
  }
}

const queryOf = ({ decoders: { key, value }, columns }: RecordLayout): Query => ({
  keyDecoder: key === 'auto' ? '' : key,
  valueDecoder: value === 'auto' ? '' : value,
  columns: columns.length === 0 ? '' : JSON.stringify(columns.map(columnTitle)),
})

export function setLayout(topic: string, layout: RecordLayout): void {
  const query = queryOf(layout)
  withStorage((all) => all.setItem(`topic ${topic}`, String(new URLSearchParams(query))))
  setQuery(query)
}

/** Also puts a remembered layout into the address. */
export function useLayout(topic: string): RecordLayout {
  const layout = recordLayoutOf(topic)
  useLayoutEffect(() => {
    const query = queryOf(layout)
    if (!isInAddress() && Object.values(query).some(Boolean)) setQuery(query)
  })
  return layout
}
