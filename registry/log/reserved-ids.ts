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
import type { MetadataImage } from '../../actors/metadata/image.ts'
import type { Client } from '../../runtime/client/client.ts'
import { alterConfigs } from '../../runtime/client/configs.ts'
import { alterBrokerDefaults } from '../../runtime/node/broker-defaults.ts'
import type { NodeParts } from '../../runtime/observe/sources/node-parts.ts'
import { KafkaError, reject } from '../../transport/protocol/errors.ts'
import { present } from '../../util/invariant.ts'
import { SchemaLogError, STORE_FAILED } from './failure.ts'

type Reservation = { key: string; highestId: number; log: string }

type Changes = ReadonlyMap<string, string | null>

/** The registry's user needs no rights on the cluster, because its node reads and writes the reservations. */
export type ReservationPorts = {
  image(): MetadataImage | undefined
  /** Absent: the client has the rights of a node. @throws KafkaError */
  alterBrokerDefaults?(changes: Changes): Promise<void>
}

export const reservationPortsOf = ({ loader, broker }: NodeParts): ReservationPorts => ({
  image: () => loader.image(),
  alterBrokerDefaults: (changes) =>
    alterBrokerDefaults(present(broker, 'a registry runs on a broker').host, changes),
})

/**
 * `suffix` is set while compaction has left the log without any id. Tombstones may have removed ids then, so it
 * counts as another log.
 */
export type LogName = { name: string; suffix?: string }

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

function fail(message: string): never {
  throw new SchemaLogError(STORE_FAILED, message)
}

function failureOf(why: unknown): never {
  if (!(why instanceof KafkaError)) throw why
  const advice =
    why.code === 'CLUSTER_AUTHORIZATION_FAILED'
      ? "; at the controllers, allow this broker's user AlterConfigs on the cluster"
      : ''
  fail(`no schema id can be reserved: ${why.message}${advice}`)
}

const keyOf = (highestId: number, log: string) => `${RESERVED_IDS_PREFIX}${highestId}.${log}`

/** @param logName - names the log that the registry has read; undefined while it reads again */
export function createReservedIds(
  client: Client,
  ports: ReservationPorts,
  logName: () => LogName | undefined,
): ReservedIds {
  /** The image may be behind. Once it has a reservation of this log, it also has all earlier ones of other logs. */
  const all = () => [...(ports.image()?.configs(ALL_BROKERS).keys() ?? [])].flatMap(reservationOf)
  const of = (name: string) => all().filter(({ log }) => log === name)
  const { alterBrokerDefaults: alter = (changes) => alterConfigs(client, ALL_BROKERS, changes) } =
    ports

  /** Resolves when the image has the new reservation. */
  async function replace(old: readonly Reservation[], highestId: number, name: string) {
    const removed = old.map(({ key }) => [key, null] as const)
    const changes = new Map([...removed, [keyOf(highestId, name), 'true']])
    await client.retrying(() => alter(changes))
    await client.retrying(async () => {
      if (highestOf(of(name)) < highestId)
        reject('REQUEST_TIMED_OUT', 'the metadata of this node is behind')
    })
  }

  /** @param choose - gets the highest id that other logs have reserved */
  async function reserved(choose: (ofOthers: number) => number): Promise<number> {
    const { name: plain, suffix = '' } = logName() ?? fail('the schemas are being read again')
    const name = plain + suffix
    const ofOthers = () => highestOf(all().filter(({ log }) => log !== name))
    while (choose(ofOthers()) > highestOf(of(name)))
      await replace(of(name), Math.ceil(choose(ofOthers()) / BLOCK) * BLOCK, name)
    const id = choose(ofOthers())
    // No id was given before, so none is lost, and the next one can follow in the same block.
    if (suffix && ofOthers() === 0) await replace(of(name), highestOf(of(name)), plain)
    return id
  }

  return {
    next: (highestId) => reserved((ofOthers) => Math.max(highestId, ofOthers) + 1).catch(failureOf),
    reserve: async (id) => void (await reserved(() => id).catch(failureOf)),
  }
}
