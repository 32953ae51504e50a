/** Mutants of what a broker does while no controller responds to it. */
import { instead, type Mutant } from './mutant.ts'

const alone = { scenario: 'cut-off-broker-sends-clients-away' }
const askBrokers = 'actors/broker/ask-brokers.ts'
const cutOff = 'actors/apis/hosts/cut-off.ts'
const eligible = { scenario: 'eligible-replica-returns-during-a-cut' }

export const cutOffMutants: Mutant[] = [
  {
    name: 'a broker that is cut off still names itself as the leader',
    rules: ['L10'],
    patches: instead('actors/apis/03-metadata.ts', 'viewForLeaving', '() => undefined'),
    run: alone,
  },
  {
    name: 'a broker that is cut off lets consumers wait for new records',
    rules: ['L10'],
    patches: instead('actors/replica/fetch/fetch.ts', 'rejectIdle', '() => {}'),
    run: alone,
  },
  {
    name: 'a broker that is cut off rejects a partition with one replica',
    rules: ['L10'],
    patches: instead(cutOff, 'mayHaveNewLeader', '() => lostBrokers.length > 0'),
    run: alone,
  },
  {
    name: 'a broker does not notice that the others no longer list it',
    rules: ['L10'],
    patches: instead(askBrokers, 'listsThisBroker', 'async () => true'),
    run: { scenario: 'cut-off-from-the-controllers' },
  },
  {
    name: 'a broker without a controller takes itself for cut off',
    rules: ['L10'],
    patches: [
      ...instead(askBrokers, 'listsThisBroker', 'async () => undefined'),
      ...instead(askBrokers, 'askAtListeners', 'async () => {}'),
    ],
    run: { scenario: 'brokers-serve-without-controllers' },
  },
  {
    name: 'a broker without NATS does not ask the others at their listeners',
    rules: ['L10'],
    patches: instead(askBrokers, 'askAtListeners', 'async () => {}'),
    run: { scenario: 'cut-off-brokers-resume-with-nats' },
  },
  {
    name: 'a broker takes a refused connection for silence',
    rules: ['L10'],
    patches: instead('runtime/node/ask-listener.ts', 'isRefusal', '() => false'),
    run: { scenario: 'last-broker-beside-dead-processes' },
  },
  {
    name: 'a broker does not notice that the others get further metadata',
    rules: ['L10'],
    patches: instead(askBrokers, 'noteOffset', '() => {}'),
    run: { scenario: 'cut-off-broker-loses-only-nats' },
  },
  {
    name: 'a broker sends a client away however often it comes back',
    rules: ['L10'],
    patches: instead(cutOff, 'hasFoundNobody', '() => false'),
    run: { scenario: 'clients-return-from-dead-machines' },
  },
  {
    name: 'a broker takes all clients with one id for one that comes back',
    rules: ['L10'],
    patches: instead(cutOff, 'hasFoundNobody', "() => original('anybody')"),
    run: { scenario: 'cut-off-broker-meets-clients-of-one-id' },
  },
  {
    name: 'a broker believes a refusal at an address that never worked for it',
    rules: ['L10'],
    patches: instead(askBrokers, 'hasWorked', '() => true'),
    run: { scenario: 'cut-off-broker-behind-published-ports' },
  },
  {
    name: 'a broker that knows of its successor serves a client that comes back',
    rules: ['L10'],
    patches: instead(cutOff, 'hasFoundNobody', '(searcher) => searches.add(searcher) >= searchMs'),
    run: { scenario: 'cut-off-broker-loses-only-nats' },
  },
  {
    name: 'a broker that is cut off overlooks an eligible replica as its successor',
    rules: ['L10'],
    patches: instead(cutOff, 'successorOf', '(state) => original({ ...state, elr: [] })'),
    run: eligible,
  },
  {
    name: 'a fenced broker never counts as lost',
    rules: ['L10'],
    patches: instead(
      askBrokers,
      'possibleSuccessors',
      '(lost) => original(lost.filter(({ fenced }) => !fenced))',
    ),
    run: eligible,
  },
  {
    name: 'waiting requests are not told of the cut',
    rules: ['L10'],
    patches: instead(cutOff, 'endWaitingRequests', '() => {}'),
    run: { scenario: 'cut-off-broker-ends-waiting-requests' },
  },
]
