/**
 * Negotiates versions above the baseline, so that no node gets a request that it cannot read (N15).
 *
 * Kafka does this once per connection. A bus has none, so a node queries each incarnation once, and
 * addresses its requests to that incarnation. A restarted peer rejects them unread (N2), and the sender
 * queries again.
 *
 * The query uses the inbox `namesakes`, which every release serves. So a node that is too old responds, too,
 * and does not look like one that is down.
 */

import { concatBuffers } from '../../util/concat-buffers.ts'
import { invariant } from '../../util/invariant.ts'
import type { Api } from '../protocol/api.ts'
import { codec, decoder, encoder, type Versions } from '../protocol/codec.ts'
import { DecodeError, KafkaError, reject } from '../protocol/errors.ts'
import { array, int16, string, type Value } from '../protocol/schema.ts'
import { baselineVersions, type VersionTable } from './baseline.ts'
import type { Bus } from './bus.ts'
import { type CallOptions, type Endpoint, type Inboxes, LinkError } from './link.ts'

export type VersionedPeer = Endpoint & { versions: VersionTable }

/** A table begins with these bytes, too. A response without them tells no version. */
const QUERY = Buffer.from('versions')
/** Later releases may add tagged fields. */
const Table = codec(
  'Versions of a node',
  { apis: array({ name: string, lowest: int16, highest: int16 }) },
  { versions: [0, 0], flexible: 0 },
)
/** Stands for a response that has no table. */
export const NO_TABLE: VersionTable = new Map()
/** A node with both roles needs about 1 KiB. */
const TABLE_BYTES_MAX = 16 * 1024
const PEERS_MAX = 4_096

export function agreeOnVersions(bus: Bus) {
  const own = new Map<string, Versions>()
  const peers = new Map<number, VersionedPeer>()
  bus.advertiseVersions(() => encodeTable(own))

  /** Requests do not share a query, because a vote must not wait for the timeout of a fetch. */
  async function queryPeer(to: number, options: CallOptions) {
    if (to === bus.self.nodeId) return { ...bus.self, versions: own }
    const peer = await queryVersions(bus, to, options)
    if (peers.size >= PEERS_MAX) peers.clear()
    peers.set(to, peer)
    return peer
  }

  const knownPeer = (to: number) => peers.get(to)

  return {
    announce({ name }: Api, versions: Versions): void {
      const [lowest, highest] = baselineVersions.get(name) ?? versions
      const isCovered = versions[0] <= lowest && highest <= versions[1]
      invariant(isCovered, `N15: a node serves ${name} in versions ${lowest} to ${highest}`)
      own.set(name, versions)
    },

    /** Calls `send` at most twice, and never twice for the same process (N9). */
    async withPeer<T>(to: number, options: CallOptions, send: (peer: VersionedPeer) => Promise<T>) {
      const known = knownPeer(to) ?? (await queryPeer(to, options))
      try {
        return await send(known)
      } catch (why) {
        if (!mayHaveRestarted(why)) throw why
        peers.delete(to)
        const current = await queryPeer(to, options)
        if (current.incarnationId !== known.incarnationId) return send(current)
        if (why instanceof KafkaError) throw why
        // A second process with this node id may have rejected the request, while this one handled it.
        throw new LinkError('timeout', `node ${to} runs, but its response did not arrive`)
      }
    },
  }
}

/** @throws LinkError, DecodeError */
export async function queryVersions(
  bus: Inboxes,
  to: number,
  { timeoutMs, mayLackInbox = false }: CallOptions,
): Promise<VersionedPeer> {
  let from: Endpoint | undefined
  const response = await bus.request(to, 'namesakes', [QUERY], {
    timeoutMs,
    mayLackInbox,
    lane: 'control',
    respondedBy(endpoint) {
      from = endpoint
    },
  })
  invariant(from !== undefined, 'a bus names the incarnation that responds')
  return { ...from, versions: decodeTable(concatBuffers(response)) }
}

/** A request without a common version is never sent, so only a new query can detect an upgrade. */
const mayHaveRestarted = (why: unknown): boolean =>
  (why instanceof LinkError && why.failure === 'noResponders') ||
  (why instanceof KafkaError && why.code === 'UNSUPPORTED_VERSION')

/** The highest version that both nodes know. @throws KafkaError UNSUPPORTED_VERSION */
export function versionFor({ nodeId, versions }: VersionedPeer, api: Api, upTo: number): number {
  const served = versions.get(api.name)
  const version = Math.min(upTo, served?.[1] ?? -1)
  if (served !== undefined && version >= Math.max(api.versions[0], served[0])) return version
  const theirs = served ? `versions ${served.join(' to ')}` : 'no version'
  return reject(
    'UNSUPPORTED_VERSION',
    `node ${nodeId} serves ${theirs} of ${api.name}, but this node needs one of ${api.versions[0]} to ${upTo}`,
  )
}

function encodeTable(table: VersionTable): Buffer[] {
  const apis = Array.from(table, ([name, [lowest, highest]]) => ({ name, lowest, highest }))
  return [QUERY, ...encoder(Table, 0)({ apis })]
}

/** @throws DecodeError */
function decodeTable(response: Buffer): VersionTable {
  if (!QUERY.equals(response.subarray(0, QUERY.length))) return NO_TABLE
  if (response.length > TABLE_BYTES_MAX) {
    throw new DecodeError(
      `a table of versions has ${response.length} bytes, the limit is ${TABLE_BYTES_MAX}`,
    )
  }
  const { apis } = decoder(Table, 0)(response, QUERY.length) as Value<typeof Table.struct>
  return new Map(apis.map(({ name, lowest, highest }) => [name, [lowest, highest]]))
}
