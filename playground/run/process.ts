/** One start of a producer or consumer, until it crashes or closes. */
import type { Client } from '../../runtime/client/client.ts'
import { errorMessage } from '../../transport/error-message.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'

export type Process = { client: Client; isOver(): boolean }

export const troubleOf = (why: unknown): string =>
  why instanceof KafkaError ? why.code : errorMessage(why)
