/** One start of a producer or consumer, until it crashes or closes. */
import type { Client } from '../../runtime/client/client.ts'
import { errorMessage } from '../../transport/error-message.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'

export type Process = {
  client: Client
  isOver(): boolean
  /** How many of its connections have ended. */
  disconnects(): number
}

export const troubleOf = (why: unknown): string =>
  why instanceof KafkaError ? why.code : errorMessage(why)
