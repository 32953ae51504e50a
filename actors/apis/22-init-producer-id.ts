/**
 * InitProducerId v0-5: gives a producer its id and epoch (KIP-98, 360, 730).
 *
 * - Without a transactional id, the producer always gets a new id, even if it sends its old one. It needs the ACL
 *   Write on some topic, or IdempotentWrite (KIP-679).
 * - With a transactional id, the coordinator raises the epoch, which fences an older producer with the same id. An
 *   open transaction of that producer is aborted first. The client must retry only if the abort takes long.
 */
import type { Producer } from '../../machines/transaction-rules.ts'
import { InitProducerId } from '../../transport/messages/22-init-producer-id.ts'
import type { Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorCodes, reject } from '../../transport/protocol/errors.ts'
import { handler } from '../requests/handler.ts'
import { authorize } from '../security/authorizer/authorization.ts'
import type { BrokerHost } from './hosts/broker.ts'
import { producerError } from './partitions/producer-error.ts'

type Reply = Response<typeof InitProducerId>

/** Older versions get INVALID_PRODUCER_EPOCH instead of PRODUCER_FENCED. */
const FENCED_SINCE = 4

export const handleInitProducerId = handler<typeof InitProducerId, BrokerHost>(
  InitProducerId,
  {
    versions: [0, 5],
    needs: {
      'TransactionalId:Write': ({ transactionalId }) => transactionalId,
      'Cluster:IdempotentWrite': 'inHandler',
      'Topic:Write': 'inHandler',
    },
  },
  (request, caller, { producerIds, transactions, cutOff }) => {
    const { transactionalId, producerId, producerEpoch } = request
    if (
      transactionalId === null &&
      caller.authorizer?.allowsSome(caller, 'Topic:Write') === false
    ) {
      authorize(caller, 'Cluster:IdempotentWrite')
    }
    if ((producerId === -1) !== (producerEpoch === -1)) {
      reject('INVALID_REQUEST', 'producer id and epoch must both be set, or both be -1')
    }
    if (transactionalId !== null) {
      const producer = producerId === -1 ? undefined : { producerId, producerEpoch }
      const timeoutMs = request.transactionTimeoutMs
      return transactions.initProducer({ transactionalId, timeoutMs, producer }).then(given)
    }
    const id = producerIds.next()
    if (!(id instanceof Promise)) return givenNew(id)
    // No controller will send further ids. A disconnect makes the client refresh its metadata (L10).
    if (cutOff.isActive() && cutOff.sendsAway(caller)) caller.disconnect?.()
    return id.then(givenNew)
  },
  (_, error, __, { apiVersion }) =>
    respond(producerError(error, apiVersion >= FENCED_SINCE), -1, -1),
)

const givenNew = (producerId: number) => respond('NONE', producerId, 0)
const given = ({ producerId, producerEpoch }: Producer) =>
  respond('NONE', producerId, producerEpoch)

const respond = (error: ErrorName, producerId: number, producerEpoch: number): Reply => ({
  throttleTimeMs: 0,
  errorCode: errorCodes[error],
  producerId,
  producerEpoch,
  ongoingTxnProducerId: -1,
  ongoingTxnProducerEpoch: -1,
})
