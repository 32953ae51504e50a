import { type Where, whereOf } from '../../runtime/client/filter/where.ts'
import { warn } from './with-client.ts'

/** Prints each warning of the filters once. */
export function whereWithWarnings(texts: readonly string[]): Where {
  const warned = new Set<string>()
  return whereOf(texts, (warning) => {
    if (!warned.has(warning)) warn(warning)
    warned.add(warning)
  })
}
