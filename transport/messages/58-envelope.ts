import { api } from '../protocol/api.ts'
import { codec } from '../protocol/codec.ts'
import { boolean, bytes, int16, int64, nullable, tagged } from '../protocol/schema.ts'

/** A broker forwards a client's request and principal to the active controller (KIP-590). */
export const Envelope = api(
  { key: 58, name: 'Envelope', versions: [0, 0], flexible: 0, listeners: ['controller'] },
  {
    requestData: bytes,
    requestPrincipal: nullable(bytes),
    clientHostAddress: bytes,
  },
  {
    responseData: nullable(bytes),
    errorCode: int16,
  },
)

/** Far above the tags that Kafka assigns. Kafka skips a tag that it does not know. */
const OWN_TAG = 10_000

/**
 * Samsa's broker also says whether it has an authorizer, and whether that denies what no ACL covers.
 * Samsa's controller also returns the offset of its last committed record, or -1.
 */
export const EnvelopeWithOffset = {
  ...Envelope,
  // The built package finds its codecs by name, so these need names of their own.
  request: codec(
    'Envelope request with authorizer',
    {
      ...Envelope.request.struct,
      needsAuthorizer: tagged(OWN_TAG, boolean, false),
      deniesByDefault: tagged(OWN_TAG + 1, boolean, false),
    },
    Envelope,
  ),
  response: codec(
    'Envelope response with offset',
    { ...Envelope.response.struct, metadataOffset: tagged(OWN_TAG, int64, -1) },
    Envelope,
  ),
}
