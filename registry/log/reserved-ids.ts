/**
 * Keeps ids from being given again after `_schemas` was deleted or emptied (E1).
 *
 * Before a registry stores an id, it reserves the block of that id in the cluster's metadata, which outlives
 * every topic. A reservation names its log by topic id and start offset. A log with another name may have lost
 * records, so its new ids begin above the blocks of all other logs.
 *
 * Each reservation is a default configuration of all brokers. Its facts are in the key, because brokers hide the
 * values of unknown keys, and because a late write then cannot replace a higher reservation.
 */
import { RESERVED_IDS_PREFIX } from '../../actors/config/reserved-ids.ts'
import type { Client } from '../../runtime/client/client.ts'
import { alterConfigs, describeConfigs } from '../../runtime/client/configs.ts'
import { KafkaError, reject } from '../../transport/protocol/errors.ts'
import { SchemaLogError, STORE_FAILED } from './failure.ts'

type Reservation = { key: string; highestId: number; log: string }

/** Both methods throw SchemaLogError. */
export type ReservedIds = {
  /** Reserves an id above `highestId` that no other log can have given. */
  next(highestId: number): Promise<number>
  /** Reserves an id that an import has chosen, or that is stored already. */
  reserve(id: number): Promise<void>
}

const BLOCK = 1_000
const ALL_BROKERS = { type: 'broker', name: '' } as const

function reservationOf(key: string): Reservation[] {
  const [, id, log] = /^(\d+)\.(.+)$/.exec(key.slice(RESERVED_IDS_PREFIX.length)) ?? []
  return key.startsWith(RESERVED_IDS_PREFIX) && log ? [{ key, highestId: Number(id), log }] : []
}

const highestOf = (some: readonly Reservation[]): number =>
  Math.max(0, ...some.map(({ highestId }) => highestId))

function failureOf(why: unknown): never {
  if (!(why instanceof KafkaError)) throw why
  const advice =
    why.code === 'CLUSTER_AUTHORIZATION_FAILED'
      ? "; allow the registry's user DescribeConfigs and AlterConfigs on the cluster"
      : ''
  throw new SchemaLogError(STORE_FAILED, `no schema id can be reserved: ${why.message}${advice}`)
}

/** @param logName - names the log that the registry has read; undefined while it reads again */
export function createReservedIds(client: Client, logName: () => string | undefined): ReservedIds {
  /** It may be outdated. But if it has a reservation, it also has all that were made before that one. */
  let known: Reservation[] = []

  async function look(): Promise<void> {
    known = (await describeConfigs(client, ALL_BROKERS)).flatMap(({ name }) => reservationOf(name))
  }

  /** @param choose - gets the highest id that other logs have reserved */
  async function reserved(choose: (ofOthers: number) => number): Promise<number> {
    const name = logName()
    if (name === undefined)
      throw new SchemaLogError(STORE_FAILED, 'the schemas are being read again')
    const own = () => known.filter(({ log }) => log === name)
    const id = () => choose(highestOf(known.filter(({ log }) => log !== name)))
    const isReserved = () => id() <= highestOf(own())
    if (!isReserved()) await look()
    while (!isReserved()) {
      const blockEnd = Math.ceil(id() / BLOCK) * BLOCK
      const key = `${RESERVED_IDS_PREFIX}${blockEnd}.${name}`
      const lower = own().map((each) => [each.key, null] as const)
      await alterConfigs(client, ALL_BROKERS, new Map([...lower, [key, 'true']]))
      await client.retrying(async () => {
        await look()
        if (highestOf(own()) < blockEnd)
          reject('REQUEST_TIMED_OUT', 'the metadata of a broker is behind')
      })
    }
    return id()
  }

  return {
    next: (highestId) => reserved((ofOthers) => Math.max(highestId, ofOthers) + 1).catch(failureOf),
    reserve: async (id) => void (await reserved(() => id).catch(failureOf)),
  }
}
