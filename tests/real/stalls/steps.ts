/** The steps and settings that several situations share. */
import { HOUR_MS } from '../../support/hang.ts'
import type { ClientKind, Consumer, Stage } from './scene.ts'

export const newProtocol = { 'group.protocol': 'consumer' }
export const FOR_EVER_MS = HOUR_MS

/** Fills the situation's topic, and starts one consumer. */
export const reading =
  (values: number | string[], client: ClientKind, consumer: Consumer = {}, partitions = 1) =>
  async (stage: Stage) => {
    await stage.fill(values, partitions)
    await stage.consume(client, consumer)
  }

export const restarted = (client: ClientKind, consumer: Consumer) => async (stage: Stage) => {
  await stage.stopAll()
  await stage.consume(client, consumer)
}

export const startsAtEnd = {
  cause: 'atEnd',
  level: 'note',
  says: /has started at the end of .*-0, after the older records/,
} as const
