import { type Where, whereOf } from '../../runtime/client/filter/where.ts'
import { UserError } from '../../util/user-error.ts'
import { warn } from './with-client.ts'

/** Prints each warning of the filters once. With a group it fails instead, because a record would be skipped for good. */
export function whereWithWarnings(texts: readonly string[], group?: string): Where {
  const warned = new Set<string>()
  return whereOf(texts, (warning) => {
    if (group !== undefined)
      throw new UserError(
        `${warning} So the group stays before them; use a filter such as contains`,
      )
    if (!warned.has(warning)) warn(warning)
    warned.add(warning)
  })
}
