/**
 * The first requests on a connection: ApiVersions (KIP-35, KIP-511), then SASL (KIP-152, KIP-368).
 */

import { SaslHandshake } from '../messages/17-sasl-handshake.ts'
import { ApiVersions, NO_SESSION_FEATURE, OWN_SOFTWARE } from '../messages/18-api-versions.ts'
import { SaslAuthenticate } from '../messages/36-sasl-authenticate.ts'
import { type Api, decodeResponse, type Request, type Response } from '../protocol/api.ts'
import { errorCodes, errorName, reject } from '../protocol/errors.ts'
import type { Wire } from './wire.ts'

/** The versions that the listener at `name` supports, by API key. */
export type ApiVersionMap = {
  name: string
  ranges: ReadonlyMap<number, { minVersion: number; maxVersion: number }>
  /** The broker had no session with the active controller when it responded. */
  lacksSession?: boolean
}

/** Yields the client's messages, and gets the broker's responses. */
export type SaslDialogue = Generator<Buffer, void, Buffer>

export type SaslClient = { mechanism: string; username: string; begin(): SaslDialogue }

/** Kafka 2.4 and later support this version. Older brokers respond in version 0. */
const API_VERSIONS_FIRST = 3
/** After this share of its SASL session, a connection must authenticate again. */
const USABLE_SHARE = 0.8
const NO_RESPONSE = Buffer.alloc(0)

export async function learnVersions(
  wire: Wire,
  timeoutMs: number,
  version = API_VERSIONS_FIRST,
): Promise<ApiVersionMap> {
  const software = { clientSoftwareName: OWN_SOFTWARE, clientSoftwareVersion: '1' }
  const request = { ...software, clusterId: null, nodeId: -1 }
  const frame = (await wire.send(ApiVersions, version, request, timeoutMs)) ?? NO_RESPONSE
  // A broker that lacks this version responds in version 0, with the versions it supports.
  const isRejected = frame.length >= 6 && frame.readInt16BE(4) === errorCodes.UNSUPPORTED_VERSION
  if (isRejected && version > 0) return learnVersions(wire, timeoutMs, 0)
  const { apiKeys, supportedFeatures } = decodeResponse(ApiVersions, version, frame)
  return {
    name: wire.name,
    ranges: new Map(apiKeys.map((range) => [range.apiKey, range])),
    lacksSession: supportedFeatures.some(({ name }) => name === NO_SESSION_FEATURE.name),
  }
}

/** The highest version that both sides support. @throws KafkaError UNSUPPORTED_VERSION */
export function commonVersion(
  api: Api,
  { name, ranges }: ApiVersionMap,
  upTo = api.versions[1],
): number {
  const offered = ranges.get(api.key)
  const highest = Math.min(api.versions[1], upTo, offered?.maxVersion ?? -1)
  if (offered !== undefined && highest >= Math.max(api.versions[0], offered.minVersion)) {
    return highest
  }
  const has = offered ? `versions ${offered.minVersion} to ${offered.maxVersion}` : 'nothing'
  return reject('UNSUPPORTED_VERSION', `${name} offers ${has} of ${api.name}, which this needs`)
}

/**
 * @returns for how many ms requests may follow; Infinity if the session has no end
 * @throws KafkaError SASL_AUTHENTICATION_FAILED or UNSUPPORTED_SASL_MECHANISM
 */
export async function authenticate(
  wire: Wire,
  offered: ApiVersionMap,
  sasl: SaslClient,
  timeoutMs: number,
) {
  async function send<A extends Api>(api: A, request: Request<A>): Promise<Response<A>> {
    const version = commonVersion(api, offered)
    const frame = await wire.send(api, version, request, timeoutMs)
    return decodeResponse(api, version, frame ?? NO_RESPONSE)
  }
  const { mechanism, username } = sasl
  const { errorCode, mechanisms } = await send(SaslHandshake, { mechanism })
  if (errorCode !== 0) {
    const has = mechanisms.join(', ') || 'no mechanism'
    reject(errorName(errorCode), `${wire.name}: ${mechanism}: the broker offers ${has}`)
  }
  const dialogue = sasl.begin()
  let lifetimeMs = 0
  for (let next = dialogue.next(); !next.done;) {
    const response = await send(SaslAuthenticate, { authBytes: next.value })
    if (response.errorCode !== 0) {
      const code = errorName(response.errorCode)
      reject(code, `${wire.name}: user ${username}: ${response.errorMessage || code}`)
    }
    next = dialogue.next(response.authBytes)
    lifetimeMs = response.sessionLifetimeMs
  }
  return lifetimeMs > 0 ? lifetimeMs * USABLE_SHARE : Number.POSITIVE_INFINITY
}
