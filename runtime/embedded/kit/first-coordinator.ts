/**
 * The first request for the coordinator of a group creates `__consumer_offsets`, and that of a
 * transaction `__transaction_state`. Kafka answers at once that there is no coordinator yet, and clients
 * ask again after a pause: KafkaJS after 0.3 s. Tests begin with an empty cluster again and again, so
 * here the answer waits until there is a coordinator.
 */

import type { BrokerHost } from '../../../actors/apis/hosts/broker.ts'
import type { Intercepted } from '../../../actors/connection/intercept.ts'
import type { Clock } from '../../../actors/ports/clock.ts'
import { maySee } from '../../../actors/security/authorizer/rights.ts'
import { KafkaError } from '../../../transport/protocol/errors.ts'
import { FindCoordinator } from '../../../transport/schemas/10-find-coordinator.ts'
import { sleep } from '../../../transport/timers.ts'
import { fieldsOf, groupsOf, transactionsOf } from '../../observe/common/subjects.ts'

/**
 * If no broker can be the coordinator, the client learns so after about a second. Looks are counted,
 * so that the time in which a busy machine lets the process stand still does not count.
 */
const LOOKS_MAX = 500
const LOOK_EVERY_MS = 2

type Coordinators = Pick<BrokerHost, 'groups' | 'transactions'>

function succeeds(ask: () => unknown): boolean {
  try {
    ask()
    return true
  } catch (why) {
    if (why instanceof KafkaError) return false
    throw why
  }
}

/** @param brokers the latest broker of each node, running or not */
export function awaitingCoordinators(clock: Clock, brokers: () => readonly Coordinators[]) {
  const isFound = (ask: (broker: Coordinators) => unknown): boolean =>
    brokers().some((broker) => succeeds(() => ask(broker)))

  return (asked: Intercepted): Intercepted => {
    if (asked.handler.api !== FindCoordinator) return asked
    const fields = fieldsOf(asked.request)
    // A request that is refused creates no topic.
    const { caller } = asked
    const isAllowed =
      groupsOf(fields).every((id) => maySee(caller, 'Group:Describe', id)) &&
      transactionsOf(fields).every((id) => maySee(caller, 'TransactionalId:Describe', id))
    const areFound = () =>
      groupsOf(fields).every((id) => isFound(({ groups }) => groups.describeGroup(id, 0))) &&
      transactionsOf(fields).every((id) => isFound(({ transactions }) => transactions.describe(id)))
    if (!isAllowed || areFound()) return asked
    return {
      ...asked,
      async handle(request) {
        await asked.handle(request) // creates the topic
        for (let looks = 0; looks < LOOKS_MAX && !areFound(); looks++) {
          await sleep(clock, LOOK_EVERY_MS)
        }
        return asked.handle(request)
      },
    }
  }
}
