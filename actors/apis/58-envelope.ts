/**
 * Envelope v0, handled by the active controller: contains a request that a broker forwards, with the
 * principal and address of the client (KIP-590).
 *
 * - If this node is not the active controller, or loses the leadership meanwhile, the envelope itself
 *   gets NOT_CONTROLLER. The broker then looks for the controller again and repeats the request.
 * - An API that brokers do not forward gets INVALID_REQUEST, and an unsupported version gets
 *   UNSUPPORTED_VERSION. The broker passes the error to the client.
 */

import { EnvelopeWithOffset } from '../../transport/messages/58-envelope.ts'
import { DefaultPrincipalData } from '../../transport/messages/records/principal.ts'
import type { Api, Response } from '../../transport/protocol/api.ts'
import {
  decodeRequest,
  encodeResponse,
  type PeekedHeader,
  peekRequestHeader,
} from '../../transport/protocol/api.ts'
import { errorCodes, KafkaError, reject } from '../../transport/protocol/errors.ts'
import { decodeRecord } from '../../transport/protocol/record.ts'
import { addressText } from '../../util/ip-addresses.ts'
import type { Controller } from '../controller/controller.ts'
import { responseBytesMax } from '../requests/budget.ts'
import { type Caller, type Handler, handler } from '../requests/handler.ts'
import { handlerLog } from '../requests/handler-log.ts'
import { isNode } from '../requests/node-caller.ts'
import type { ControllerHost } from './hosts/controller.ts'

const VERSION_BYTES = 2

/** @param forwardable - the APIs that may be in an envelope, by API key */
export const handleEnvelope = (forwardable: () => ReadonlyMap<number, Handler<ControllerHost>>) =>
  handler<typeof EnvelopeWithOffset, ControllerHost>(
    EnvelopeWithOffset,
    { versions: [0, 0], needs: { 'Cluster:ClusterAction': true } },
    async (envelope, outer, host) => {
      const { requestData, requestPrincipal, clientHostAddress, deniesByDefault } = envelope
      if (envelope.needsAuthorizer) host.checkAuthorizer?.(deniesByDefault)
      if (!host.controller.isActive()) {
        reject('NOT_CONTROLLER', 'another node is the active controller')
      }
      const header = peekRequestHeader(requestData)
      const inner = forwardable().get(header.apiKey)
      if (inner === undefined) {
        return reject('INVALID_REQUEST', `an Envelope cannot contain api ${header.apiKey}`)
      }
      const { apiVersion: version, correlationId, clientId } = header
      const [lowest, highest] = inner.versions
      if (version < lowest || version > highest) {
        reject('UNSUPPORTED_VERSION', `${inner.api.name} v${version} is not offered`)
      }
      const sender = principalOf(requestPrincipal)
      const caller: Caller = {
        ...outer,
        apiVersion: version,
        correlationId,
        clientId,
        ...sender,
        authorizer: authorizerFor(sender, host, deniesByDefault),
        clientAddress: addressOf(clientHostAddress),
        forwarded: true,
      }
      const responseData = await decided(inner, header, requestData, caller, host)
      return { responseData, errorCode: 0, metadataOffset: host.image().offset }
    },
    (_, error): Response<typeof EnvelopeWithOffset> => ({
      responseData: null,
      errorCode: errorCodes[error],
      metadataOffset: -1,
    }),
  )

type Sender = Pick<Caller, 'principal' | 'isTokenAuthenticated'>

/**
 * The inner request is authorized as the client, not as the broker that forwards it (A2). What no ACL covers
 * is allowed only if both nodes allow it.
 */
function authorizerFor(sender: Sender, { authorizer }: ControllerHost, deniesByDefault: boolean) {
  if (isNode(sender)) return undefined
  return (deniesByDefault && authorizer?.denyingByDefault) || authorizer
}

async function decided(
  inner: Handler<ControllerHost>,
  header: PeekedHeader,
  requestData: Buffer,
  caller: Caller,
  host: ControllerHost,
): Promise<Buffer> {
  const request = decodeRequest(inner.api, header, requestData, caller.budget)
  const watched = watchLeadership(host.controller)
  const reply = await inner.handle(
    request,
    caller,
    { ...host, controller: watched.controller },
    handlerLog(host),
  )
  // The outcome is unknown. The broker retries at the next controller, as after any lost response.
  const isElsewhere =
    (reply as { errorCode?: number } | undefined)?.errorCode === errorCodes.NOT_CONTROLLER
  if (watched.isDeposed() || isElsewhere)
    reject('NOT_CONTROLLER', 'the active controller changed; ask again')
  const { api } = inner
  const response = reply as Response<Api>
  const { apiVersion, correlationId } = header
  const bytesMax = responseBytesMax(host.image())
  return Buffer.concat(encodeResponse(api, apiVersion, correlationId, response, bytesMax))
}

/** Detects NOT_CONTROLLER, which the inner handler would report only inside its own response. */
function watchLeadership(controller: Controller) {
  let hasLostLeadership = false
  const noticing = async <T>(work: Promise<T>): Promise<T> => {
    try {
      return await work
    } catch (error) {
      if (error instanceof KafkaError && error.code === 'NOT_CONTROLLER') hasLostLeadership = true
      throw error
    }
  }
  return {
    isDeposed: () => hasLostLeadership,
    controller: {
      ...controller,
      write: (decide) => noticing(controller.write(decide)),
      startJob: (decide, until) => noticing(controller.startJob(decide, until)),
    } satisfies Controller as Controller,
  }
}

/** Kafka's default principal serde puts a version before the data. */
function principalOf(bytes: Buffer | null): Sender {
  if (bytes === null || bytes.length < VERSION_BYTES) {
    return reject(
      'PRINCIPAL_DESERIALIZATION_FAILURE',
      'the Envelope lacks the principal of the client',
    )
  }
  const { type, name, tokenAuthenticated } = decodeRecord(
    DefaultPrincipalData,
    bytes.readInt16BE(0),
    bytes,
    VERSION_BYTES,
  )
  return { principal: `${type}:${name}`, isTokenAuthenticated: tokenAuthenticated }
}

/** Formats an address as Kafka does: `/127.0.0.1`, `/0:0:0:0:0:0:0:1`. */
function addressOf(bytes: Buffer): string {
  if (bytes.length !== 4 && bytes.length !== 16)
    return reject('INVALID_REQUEST', `the address has ${bytes.length} bytes, not 4 or 16`)
  return `/${addressText(bytes)}`
}
