/** A search is stored in the address, so that a bookmark saves it and a link shares it. */

import { operatorsOf, type RecordFilter } from '../../../../../runtime/client/filter/filters.ts'
import type { RecordPosition, RecordSearch } from '../../../../model/records.ts'
import { href, parameter, setQuery } from '../../../browser/route.ts'

/** Each filter is `[field, operator, value]`, with the name of a header or a path as a fourth part. */
const written = (filters: readonly RecordFilter[]): string | undefined =>
  filters.length === 0
    ? undefined
    : JSON.stringify(
        filters.map(({ field, operator, value, name }) =>
          [field, operator, value].concat(name || []),
        ),
      )

function filterOf(parts: unknown): RecordFilter {
  const isValid = Array.isArray(parts) && parts.every((part) => typeof part === 'string')
  const [field, operator, value = '', name] = isValid ? parts : []
  const known = Object.entries(operatorsOf).find(([each]) => each === field)
  const chosen = known?.[1].find((each) => each === operator)
  if (chosen === undefined) throw new Error('no such filter')
  return { field: field as RecordFilter['field'], operator: chosen, value, name }
}

/** @returns undefined if the address is damaged */
export function filtersInAddress(): RecordFilter[] | undefined {
  try {
    return JSON.parse(parameter('filters') || '[]').map(filterOf)
  } catch {
    return undefined
  }
}

export const setFilters = (filters: readonly RecordFilter[]) =>
  setQuery({ filters: written(filters) })

export const recordsHref = (topic: string, filter: RecordFilter): string =>
  href(['topics', topic], { filters: written([filter]) })

export function searchInAddress(topic: string): RecordSearch {
  const value = parameter('q')
  const quick: RecordFilter[] = value === '' ? [] : [{ field: 'any', operator: 'contains', value }]
  return {
    topic,
    order: parameter('order') === 'oldest' ? 'oldest' : 'newest',
    filters: [...(filtersInAddress() ?? []), ...quick],
    showsMarkers: parameter('markers') !== '',
    hidesAborted: parameter('hideAborted') !== '',
  }
}

export const positionKey = ({ partition, offset }: RecordPosition): string =>
  `${partition}-${offset}`

export function positionInAddress(): RecordPosition | undefined {
  const [, partition, offset] = /^(\d{1,9})-(\d{1,15})$/.exec(parameter('record')) ?? []
  return offset === undefined ? undefined : { partition: Number(partition), offset: Number(offset) }
}
