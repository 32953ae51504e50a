/** Warns once when a broker has lost the controller or the cluster, and says when that is over. */
import type { SnapshotFrom } from 'xstate'
import type { brokerLifecycle } from '../../machines/broker-lifecycle.ts'
import type { NodePorts } from '../node-ports.ts'

const WITHOUT_CONTROLLER =
  'no controller responds to this broker; it goes on serving, but no leader can be elected. ' +
  'Check that a majority of the controllers runs, and the NATS servers'
const CUT_OFF =
  'this broker is cut off: it reaches no controller, and other brokers may have taken over its partitions. ' +
  'Check that the other nodes run, and the network and the NATS servers between them'

/** @returns a function for each snapshot of the broker's chart */
export function createContactWarnings({
  nodeId,
  clock,
  log,
}: NodePorts<'nodeId' | 'clock' | 'log'>) {
  const warned = new Set<string>()
  let warnedAt = 0

  function warnOnce(fields: object, message: string): void {
    if (warned.has(message)) return
    if (warned.size === 0) warnedAt = clock.monotonic()
    warned.add(message)
    log.warn({ nodeId, ...fields }, message)
  }

  return (snapshot: SnapshotFrom<typeof brokerLifecycle>): void => {
    const { lostBrokers = [] } = snapshot.context
    if (lostBrokers.length > 0) warnOnce({ lostBrokers }, CUT_OFF)
    else if (snapshot.matches({ running: { unconfirmed: 'withoutController' } }))
      warnOnce({}, WITHOUT_CONTROLLER)
    else if (warned.size > 0 && !snapshot.hasTag('stopping')) {
      warned.clear()
      const afterMs = Math.round(clock.monotonic() - warnedAt)
      log.info({ nodeId, afterMs }, 'this broker reaches the controller again')
    }
  }
}
