/** Describes the changes of brokers, partitions and topics in the metadata log. */

import type { EventOf } from '../../../../../runtime/observe/model/events.ts'
import type {
  BrokerChange,
  MetadataChange,
} from '../../../../../runtime/observe/model/metadata-changes.ts'
import { listed } from '../../../../model/words.ts'
import { counted } from '../../../data/format.ts'
import { describing, type IncidentText, triggerOf } from './incident.ts'
import { migrationChanges } from './migration.ts'

type Step = EventOf<'transition'>

/** The controller's chart and its record are this close in time. */
const NEAR_MS = 1_000

const fenceReasons = new Map([
  ['brokerGone', 'the probe found that its process has ended'],
  ['sessionTimeout', 'no heartbeat came within broker.session.timeout.ms'],
  ['stallGrace', 'no heartbeat came within broker.session.timeout.ms'],
  ['BrokerHeartbeat', 'it shuts down and has handed its partitions over'],
])

const causeTexts: Record<BrokerChange, string> = {
  registered: 'has registered anew',
  zkRegistered: 'has registered anew',
  unfenced: 'is unfenced',
  stopping: 'shuts down',
  fenced: 'is fenced',
  unregistered: 'is unregistered',
}

function whyFenced({ broker, timeMs }: MetadataChange, registrations: readonly Step[]) {
  const step = registrations.findLast(
    ({ entity, to, ...at }) =>
      entity['brokerId'] === broker &&
      (to === 'fenced' || to === 'shutdownNow') &&
      at.from !== null &&
      Math.abs(at.timeMs - timeMs) <= NEAR_MS,
  )
  return step && fenceReasons.get(triggerOf(step.event))
}

/** @example 'orders-0 and orders-1', '1,200 partitions (orders-0, orders-1, orders-2, …)' */
const named = ({ count, names }: MetadataChange, noun: string): string =>
  count > names.length ? `${counted(count, noun)} (${names.join(', ')}, …)` : listed(names)

const ofLeader = describing('leader')
const ofIsr = describing('isr')

function describePartitions(change: MetadataChange): IncidentText {
  const { what, broker, brokers, count, cause } = change
  const partitions = named(change, 'partition')
  const isOfBroker = cause?.broker === broker
  const why = cause && `${isOfBroker ? 'it' : `broker ${cause.broker}`} ${causeTexts[cause.what]}`
  const ids = `${brokers.length === 1 ? 'broker' : 'brokers'} ${listed(brokers.toSorted((a, b) => a - b))}`
  // Two lists in one sentence would read as pairs.
  const moves = `Leadership of ${partitions} ${brokers.length > 1 ? 'is spread over' : 'moves to'} ${ids}`
  switch (what) {
    case 'leader':
      return ofLeader(
        'leader',
        moves,
        why ?? 'of a preferred election, a reassignment, or a failed log directory',
      )
    case 'leaderFromElr':
      return ofLeader(
        'leader',
        `${moves}, from the eligible leader replicas`,
        'the ISR is empty, and these replicas have all committed records',
      )
    case 'uncleanLeader':
      return ofLeader(
        'bad',
        `${moves} in an unclean election`,
        'no replica that can lead is known to have all committed records',
      )
    case 'offline':
      return ofLeader(
        'bad',
        `No broker leads ${partitions}`,
        why && `${why} and no other may take over`,
      )
    case 'elrExpanded':
      return ofIsr(
        'pending',
        `Broker ${broker} stays eligible to lead ${partitions}`,
        'no record is committed while the ISR is smaller than min.insync.replicas',
      )
    case 'elrShrunk':
      return ofIsr(
        'bad',
        `Broker ${broker} is no longer eligible to lead ${partitions}`,
        why && `${why} and may have lost records`,
      )
    case 'isrShrunk':
      return ofIsr(
        'bad',
        `Broker ${broker} leaves the ISR of ${partitions}`,
        why ?? 'it has fallen behind, has lost its log, or is no longer a replica',
      )
    case 'isrExpanded':
      return ofIsr(
        'good',
        `Broker ${broker} joins the ISR of ${partitions}`,
        why ?? 'it has caught up with the leader',
      )
    default: {
      const subject = `The ${what === 'isr' ? 'ISR' : 'assignment'} of ${partitions}`
      return ofIsr('neutral', `${subject} changes${count === 1 ? ` to ${ids}` : ''}`, why)
    }
  }
}

/** @param registrations - the transitions of the chart `brokerRegistration` */
export function describeMetadataChange(
  change: MetadataChange,
  registrations: readonly Step[],
): IncidentText {
  const { what, broker, count } = change
  const ofBroker = describing('fence', `Broker ${broker} `)
  switch (what) {
    case 'registered':
      return ofBroker('neutral', 'registers, and stays fenced until it has caught up')
    case 'zkRegistered':
      return ofBroker('neutral', 'registers in ZooKeeper mode')
    case 'preMigration':
    case 'copyAborted':
    case 'migration':
    case 'postMigration':
      return migrationChanges[what]
    case 'unfenced':
      return ofBroker('good', 'is unfenced', 'its heartbeat shows that it has the newest metadata')
    case 'stopping':
      return ofBroker('pending', 'hands its partitions over', 'it has asked to shut down')
    case 'fenced':
      return ofBroker('bad', 'is fenced', whyFenced(change, registrations))
    case 'unregistered':
      return ofBroker('neutral', 'is unregistered')
    case 'topicCreated':
    case 'topicCopied':
    case 'topicDeleted': {
      const verb = { topicCreated: 'creates', topicCopied: 'copies', topicDeleted: 'deletes' }[what]
      const noun = count > change.names.length ? '' : count === 1 ? 'topic ' : 'topics '
      const text = `The controller ${verb} ${noun}${named(change, 'topic')}`
      return { kind: 'topic', tone: 'neutral', text }
    }
    default:
      return describePartitions(change)
  }
}
