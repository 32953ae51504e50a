/** Pieces of Markdown, and the words that both pages use. */
import type { Form } from '../systems/system.ts'

export const FORM_NAMES: Record<Form, string> = {
  embedded: 'in one process',
  processes: 'over NATS',
  tcp: 'over TCP',
}

/** The forms in the order of the pages. TCP is left out if these rows have no figure for it. */
export function formsIn(rows: readonly { form: Form }[]): Form[] {
  const all = Object.keys(FORM_NAMES) as Form[]
  return all.filter((form) => form !== 'tcp' || rows.some((row) => row.form === form))
}

export const GENERATED =
  '<!-- `npm run bench -- --pages` writes this page. Edit tests/bench/pages/ or reasons.json. -->'

export const table = (head: readonly string[], lines: readonly (readonly string[])[]): string =>
  [head, head.map(() => '---'), ...lines].map((cells) => `| ${cells.join(' | ')} |`).join('\n')

/** Joins paragraphs, and leaves out the empty ones. */
export const page = (paragraphs: readonly string[]): string =>
  `${paragraphs.filter((text) => text !== '').join('\n\n')}\n`

export const distinct = <T>(values: readonly T[]): T[] => [...new Set(values)]
