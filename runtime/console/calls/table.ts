import type { CallTable } from '../common/call.ts'
import { eventCalls } from './events.ts'

/** The calls of every console. An embedded cluster adds those that inject faults. */
export const calls: CallTable = {
  ...eventCalls,
}
