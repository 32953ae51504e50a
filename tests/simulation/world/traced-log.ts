/** Records the log lines of nodes as events of the trace, except those of level debug. */
import type { Logger } from '../../../actors/ports/logger.ts'
import { loggerTo } from '../../support/logger.ts'
import type { Trace } from './trace.ts'

export const loggerOf = (trace: Trace, fields: object): Logger =>
  loggerTo(({ level, message, fields: logged }) => {
    if (level !== 'debug') trace.note(message, { level, ...plain(logged) })
  }, fields)

/** Errors become text without their stacks, which contain paths of this machine. */
const plain = (fields: object): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      name,
      value instanceof Error ? `${value.name}: ${value.message}` : value,
    ]),
  )
