/**
 * Kafka's requests over a bus. A request is an int16 version, an optional int32 request id (flagged by a bit
 * of the version), and the body. A response is only the body, in the same version.
 *
 * Every release serves the versions of `baseline.ts`. Other versions are negotiated (`versions.ts`).
 */
import type { Api, Request, Response } from '../protocol/api.ts'
import { decodeChunks, decoder, encoder } from '../protocol/codec.ts'
import { DecodeError, reject } from '../protocol/errors.ts'
import { isInBaseline } from './baseline.ts'
import type { Bus } from './bus.ts'
import { foreignClaim } from './claimed-sender.ts'
import type {
  AgreedVersion,
  CallInfo,
  CallOptions,
  Inboxes,
  Link,
  LinkHandler,
  RequestOptions,
  RequestOrBuilder,
  WatchCall,
} from './link.ts'
import { agreeOnVersions, type VersionedPeer, versionFor } from './versions.ts'

const VERSION_BYTES = 2
const REQUEST_ID_BYTES = 4
/** This bit is free, because no API has so many versions. */
const HAS_REQUEST_ID = 0x4000

export function linkOver(bus: Bus): Link {
  const { announce, withPeer } = agreeOnVersions(bus)
  let watch: WatchCall | undefined
  return {
    clusterId: bus.clusterId,
    self: bus.self,
    dropped: bus.dropped,
    bus,
    inboxes: bus,
    reachesAtOnce: bus.reachesAtOnce,
    natsStatus: bus.natsStatus,
    setStandIn: bus.setStandIn,
    connect: () => bus.connect(),
    call(api, highest, to, given, options) {
      const common = forAnyRelease(api, highest, given)
      if (common !== undefined) return callInVersion(bus, api, highest, to, common, options, watch)
      return withPeer(to, options, (peer) => {
        const agreed: AgreedVersion = (of) =>
          versionFor(peer, of, of === api ? highest : newestVersions(of))
        const request = given instanceof Function ? given(agreed) : given
        return callInVersion(bus, api, agreed(api), to, request, onlyFor(peer, options), watch)
      })
    },
    serve(api, versions, handle, isLent) {
      announce(api, versions)
      serveApi(bus, api, versions, handle, isLent)
    },
    announce,
    watchCalls(given) {
      watch = given
    },
    isUp: () => bus.isUp(),
    close: () => bus.close(),
  }
}

/** The versions that a node agrees on with itself. */
export const newestVersions: AgreedVersion = (api) => api.versions[1]

const onlyFor = ({ incarnationId }: VersionedPeer, options: CallOptions) => ({
  incarnationId,
  ...options,
})

/** @returns undefined if the request, or one in its Envelope, may need a version above the baseline */
function forAnyRelease<A extends Api>(
  api: A,
  highest: number,
  given: RequestOrBuilder<A>,
): RequestOrBuilder<A> | undefined {
  if (!isInBaseline(api.name, highest)) return undefined
  if (!(given instanceof Function)) return given
  let isCommon = true
  try {
    const request = given((of) => {
      const version = of === api ? highest : newestVersions(of)
      isCommon &&= isInBaseline(of.name, version)
      return version
    })
    return isCommon ? request : undefined
  } catch (why) {
    // `Link.call` never throws synchronously. This rejects its promise instead.
    return () => {
      throw why
    }
  }
}

/** As `Link.call`, but in exactly this version. */
export async function callInVersion<A extends Api>(
  bus: Inboxes,
  api: A,
  version: number,
  to: number,
  given: RequestOrBuilder<A>,
  options: CallOptions & RequestOptions,
  watch?: WatchCall,
): Promise<Response<A>> {
  const request = given instanceof Function ? given(newestVersions) : given
  const { requestId } = options
  const head = Buffer.allocUnsafe(VERSION_BYTES + (requestId === undefined ? 0 : REQUEST_ID_BYTES))
  head.writeInt16BE(requestId === undefined ? version : version | HAS_REQUEST_ID)
  if (requestId !== undefined) head.writeInt32BE(requestId, VERSION_BYTES)
  const chunks = [head, ...encoder(api.request, version)(request)]
  const ended = watch?.(api, to, request, chunks)
  let encoded: Buffer[]
  let response: Response<A>
  try {
    encoded = await bus.request(to, api.name, chunks, options)
    response = decodeChunks(api.response, version, encoded) as Response<A>
  } catch (why) {
    ended?.(undefined, [], why)
    throw why
  }
  ended?.(response, encoded)
  return response
}

export type RequestHead = { version: number; requestId: number | undefined; bytes: number }

/** @throws DecodeError if the message is too short */
export function headOf(message: Buffer): RequestHead {
  if (message.length < VERSION_BYTES) throw new DecodeError('a request has no version')
  const marked = message.readInt16BE(0)
  if (marked < 0 || (marked & HAS_REQUEST_ID) === 0) {
    return { version: marked, requestId: undefined, bytes: VERSION_BYTES }
  }
  const bytes = VERSION_BYTES + REQUEST_ID_BYTES
  if (message.length < bytes) throw new DecodeError('a request announces an id, but ends before it')
  return { version: marked ^ HAS_REQUEST_ID, requestId: message.readInt32BE(VERSION_BYTES), bytes }
}

/** As `Link.serve`. After an exception, the bus calls its `onHandlerError`. */
export function serveApi<A extends Api>(
  bus: Inboxes,
  api: A,
  [lowest, highest]: readonly [number, number],
  handle: (request: Request<A>, called: CallInfo) => Response<A> | Promise<Response<A>>,
  isLent = false,
): void {
  const responseTo: LinkHandler = (message, from) => {
    const { version, requestId, bytes } = headOf(message)
    if (version < lowest || version > highest) {
      reject('UNSUPPORTED_VERSION', `${api.name} v${version} is not served`)
    }
    const request = decoder(api.request, version)(message, bytes) as Request<A>
    const other = foreignClaim(api, request, from.nodeId)
    if (other !== undefined) {
      reject(
        'CLUSTER_AUTHORIZATION_FAILED',
        `node ${from.nodeId} sent ${api.name} for node ${other}`,
      )
    }
    const encode = encoder(api.response, version)
    const response = handle(request, {
      version,
      from,
      ...(requestId !== undefined && { requestId }),
    })
    return response instanceof Promise ? response.then(encode) : encode(response)
  }
  bus.serve(api.name, responseTo, isLent)
}
