/** Records the log lines of nodes as events of the trace, except those of level debug. */
import type { Logger } from '../../../actors/ports/logger.ts'
import type { Trace } from './trace.ts'

export function loggerOf(trace: Trace, own: object): Logger {
  const at = (level: string) => (fields: object, message: string) =>
    trace.note(message, withoutErrors({ level, ...own, ...fields }))
  return {
    debug() {},
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    child: (fields) => loggerOf(trace, { ...own, ...fields }),
  }
}

/** Errors become text without their stacks, which contain paths of this machine. */
function withoutErrors(fields: Record<string, unknown>): Record<string, unknown> {
  for (const name in fields) {
    const value = fields[name]
    if (value instanceof Error) fields[name] = `${value.name}: ${value.message}`
  }
  return fields
}
