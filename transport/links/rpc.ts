/**
 * Kafka's RPCs between nodes. A request is the version as int16, then the body in Kafka's encoding.
 * The answer is only the body, in the same version. There are no headers, because the link knows
 * the sender and the timeout.
 *
 * After the version, there may be an int32 that all copies of one request share. A bit of the
 * version says whether it is there.
 */
import type { Api, Request, Response } from '../protocol/api.ts'
import { decodeChunks, decoder, encoder } from '../protocol/codec.ts'
import { DecodeError, refuse } from '../protocol/errors.ts'
import { foreignClaim } from './claimed-sender.ts'
import type { Endpoint, Link, LinkHandler, RequestOptions } from './link.ts'

const VERSION_BYTES = 2
const REQUEST_ID_BYTES = 4
/** This bit is free, because no api has so many versions. */
const HAS_REQUEST_ID = 0x4000

export type CallOptions = RequestOptions & {
  /**
   * The id that all copies of one request share, so that the receiver recognises them. It is unique
   * for the incarnation that sends it.
   */
  requestId?: number
}

/**
 * @throws LinkError if there is no answer, KafkaError if the request does not fit the version,
 * DecodeError if the answer cannot be read
 */
export async function call<A extends Api>(
  link: Link,
  api: A,
  version: number,
  to: number,
  request: Request<A>,
  options: CallOptions,
): Promise<Response<A>> {
  const { requestId } = options
  const head = Buffer.allocUnsafe(VERSION_BYTES + (requestId === undefined ? 0 : REQUEST_ID_BYTES))
  head.writeInt16BE(requestId === undefined ? version : version | HAS_REQUEST_ID)
  if (requestId !== undefined) head.writeInt32BE(requestId, VERSION_BYTES)
  const chunks = [head, ...encoder(api.request, version)(request)]
  const ended = link.watchCall?.(api, to, request, chunks)
  let encoded: Buffer[]
  let answer: Response<A>
  try {
    encoded = await link.request(to, api.name, chunks, options)
    answer = decodeChunks(api.response, version, encoded) as Response<A>
  } catch (why) {
    ended?.(undefined, [], why)
    throw why
  }
  ended?.(answer, encoded)
  return answer
}

/** The part of a request before its body. */
export type Head = { version: number; requestId: number | undefined; bytes: number }

/** @throws DecodeError if the message is too short */
export function headOf(message: Buffer): Head {
  if (message.length < VERSION_BYTES) throw new DecodeError('a request has no version')
  const marked = message.readInt16BE(0)
  if (marked < 0 || (marked & HAS_REQUEST_ID) === 0) {
    return { version: marked, requestId: undefined, bytes: VERSION_BYTES }
  }
  const bytes = VERSION_BYTES + REQUEST_ID_BYTES
  if (message.length < bytes) throw new DecodeError('a request announces an id, but ends before it')
  return { version: marked ^ HAS_REQUEST_ID, requestId: message.readInt32BE(VERSION_BYTES), bytes }
}

/** The version and the sender of a request. */
export type Called = { version: number; from: Endpoint; requestId?: number }

/**
 * Serves one api of a node. Call this before the link connects. After an exception, the link's
 * `onHandlerError` is called, and the sender gets 'refused'.
 *
 * @param isLent as in `Link.serve`
 */
export function serveApi<A extends Api>(
  link: Link,
  api: A,
  [lowest, highest]: readonly [number, number],
  handle: (request: Request<A>, called: Called) => Response<A> | Promise<Response<A>>,
  isLent = false,
): void {
  const answerTo: LinkHandler = (message, from) => {
    const { version, requestId, bytes } = headOf(message)
    if (version < lowest || version > highest) {
      refuse('UNSUPPORTED_VERSION', `${api.name} v${version} is not served`)
    }
    const request = decoder(api.request, version)(message, bytes) as Request<A>
    const other = foreignClaim(api, request, from.nodeId)
    if (other !== undefined) {
      refuse(
        'CLUSTER_AUTHORIZATION_FAILED',
        `node ${from.nodeId} sent ${api.name} for node ${other}`,
      )
    }
    const encode = encoder(api.response, version)
    const answer = handle(request, { version, from, ...(requestId !== undefined && { requestId }) })
    return answer instanceof Promise ? answer.then(encode) : encode(answer)
  }
  link.serve(api.name, answerTo, isLent)
}
