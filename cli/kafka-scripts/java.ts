/** Patterns, columns and numbers in the forms that Kafka's tools have from Java. */

import { errorMessage } from '../../util/error-message.ts'
import { UserError } from '../../util/user-error.ts'

/** JavaScript would take these for plain text, and so choose other topics than Kafka. */
const onlyInJava = /\\[AEGHPQRXZhpz]|&&/

export function regexOf(pattern: string): RegExp {
  const [part] = onlyInJava.exec(pattern) ?? []
  if (part !== undefined) throw new UserError(`${part} is not supported in the regex ${pattern}`)
  try {
    return new RegExp(pattern)
  } catch (cause) {
    throw new UserError(`${pattern} is an invalid regex (${errorMessage(cause)})`, { cause })
  }
}

/** The pattern must match the whole name. */
export function matcherOf(pattern: string): (name: string) => boolean {
  const regex = new RegExp(`^(?:${regexOf(pattern).source})$`)
  return (name) => regex.test(name)
}

/** In `--topic`, a comma also separates choices, and blanks and outer quotes do not count. */
const topicRegexOf = (list: string): string =>
  list
    .replaceAll(',', '|')
    .replace(/\s/g, '')
    .replace(/^["']+|["']+$/g, '')

export const topicMatcherOf = (list = '.*'): ((name: string) => boolean) =>
  matcherOf(topicRegexOf(list))

/** The choices of `--topic`, read as plain names. */
export const topicsSpeltIn = (list: string): string[] =>
  topicRegexOf(list).replaceAll('\\.', '.').split('|')

export type JavaCell = string | number | null | undefined

/** Widths by title. A negative width is the minimum of a column that grows with its cells. */
export type ColumnWidths = Record<string, number>

/** Kafka pads each cell, also the last one. A missing value is a dash. */
export function columns(layout: ColumnWidths, rows: readonly (readonly JavaCell[])[]): string[] {
  const cells = rows.map((row) => row.map((cell) => String(cell ?? '-')))
  const widths = Object.values(layout).map((width, at) =>
    width < 0 ? cells.reduce((most, row) => Math.max(most, row[at]?.length ?? 0), -width) : width,
  )
  return [Object.keys(layout), ...cells].map((row) =>
    widths.map((width, at) => (row[at] ?? '').padEnd(width)).join(' '),
  )
}

/** Such as 1024.0 and 1.048576E7. */
export function doubleText(value: number): string {
  if (!Number.isFinite(value)) return String(value)
  const isPlain = value === 0 || (Math.abs(value) >= 1e-3 && Math.abs(value) < 1e7)
  const [digits = '', exponent] = (isPlain ? String(value) : value.toExponential()).split('e')
  return `${digits}${digits.includes('.') ? '' : '.0'}${exponent ? `E${Number(exponent)}` : ''}`
}
