/** Mutants of the code between a node and its disk, its clients and its links. */
import { instead, type Mutant, restless, settled } from './mutant.ts'

/** A peer that knows only one server looks like this. */
const withoutProbeConnections = instead(
  'transport/links/nats/nats.ts',
  'hasProbeConnection',
  'async () => false',
)

export const edgeMutants: Mutant[] = [
  {
    name: 'a malformed request is ignored',
    rules: ['W2'],
    patches: instead(
      'actors/connection/queue.ts',
      'closeConnection',
      `(connection, type, why) => {
          if (type !== 'malformed') original(connection, type, why)
        }`,
    ),
    run: { scenario: 'tiny-frame-huge-array' },
  },
  {
    name: 'a request may have any number of entries',
    rules: ['W9'],
    patches: instead('actors/requests/budget.ts', 'checkEntries', '() => {}'),
    run: { scenario: 'costly-requests' },
  },
  {
    name: 'a costly request is done in one piece',
    rules: ['W9'],
    patches: instead('actors/requests/budget.ts', 'isSliceOver', '() => false'),
    run: { scenario: 'costly-requests' },
  },
  {
    name: 'an unexpected error ends the connection',
    rules: ['X4'],
    patches: instead(
      'actors/requests/handler.ts',
      'asRejection',
      `(error, ...more) => {
          if (!(error instanceof KafkaError)) throw error
          return original(error, ...more)
        }`,
    ),
    run: { scenario: 'handler-throws' },
  },
  {
    name: 'an error inside a chart is ignored',
    rules: ['X4'],
    patches: instead(
      'actors/coordinators/group/classic/host.ts',
      'hostGroups',
      '(ports) => original({ ...ports, halt() {} })',
    ),
    run: { scenario: 'handler-throws' },
  },
  {
    name: 'a disk is used again after a failure',
    rules: ['S8', 'S6'],
    patches: instead(
      'runtime/system/disk/guarded-disk.ts',
      'failed',
      '(cause) => logDirFailureOf(directory, disk, cause)',
    ),
    run: { scenario: 'one-write-error' },
  },
  {
    name: 'the directory entry of a new segment is not synced',
    rules: ['S5', 'scenario: the directory entry of each segment is durable'],
    patches: instead('runtime/storage/log/durability.ts', 'syncNames', 'async () => {}'),
    run: { scenario: 'segment-directory-entry-lost' },
  },
  {
    name: 'a voter without its quorum-state can vote again',
    rules: ['R2', 'R3', 'scenario: a voter without its quorum-state refuses to start'],
    patches: instead(
      'runtime/storage/quorum/store.ts',
      'readState',
      '(log) => (log.directory.disk.stat(joinPath(log.path, QUORUM_STATE)) === undefined ? undefined : original(log))',
    ),
    run: { scenario: 'small-file-missing-or-empty' },
  },
  {
    name: 'a message that is a minute old is delivered',
    rules: ['N3'],
    patches: instead('transport/links/nats/staleness.ts', 'isTooLate', '() => false'),
    run: { scenario: 'reconnect-flushes-stale' },
  },
  {
    name: 'an unexpected answer is not counted',
    rules: ['N2'],
    patches: instead('transport/links/nats/lane.ts', 'isExpected', '() => true'),
    run: { scenario: 'answers-come-twice' },
  },
  {
    name: 'a large message is not split',
    rules: ['N4'],
    patches: instead('transport/links/nats/sending.ts', 'goesWhole', '() => true'),
    run: { scenario: 'batch-above-payload-limit' },
  },
  {
    name: 'the cleaner reads above the high watermark',
    rules: ['S9', 'P6', 'P4', 'P15'],
    patches: instead(
      'runtime/storage/cleaner/cleanable.ts',
      'cleanRange',
      `(log, upTo, nowMs) =>
          original({ ...log, recoveryPoint: log.endOffset }, log.endOffset, nowMs)`,
    ),
    run: { scenario: 'compaction-above-high-watermark' },
  },
  {
    name: 'a restarted leader keeps the state of producers after a truncation',
    rules: ['I4', 'I1', 'I2'],
    patches: instead('runtime/storage/log/producer-state.ts', 'restoreProducers', '() => {}'),
    run: { scenario: 'sequence-after-truncation' },
  },
  {
    name: 'a fetch answer has no size limit',
    rules: ['N5'],
    patches: instead(
      'actors/replica/fetch/read-partition.ts',
      'readPartition',
      `(entry, position, reading) =>
          original(
            { ...entry, partitionMaxBytes: 2 ** 30 },
            position,
            { ...reading, bytesLeft: 2 ** 30 },
          )`,
    ),
    run: { scenario: 'slow-follower-catch-up' },
  },
  {
    name: 'a buffer is reused while its bytes are sent',
    rules: ['S12', 'S1'],
    patches: instead(
      'actors/connection/queue.ts',
      'send',
      `(unread, connection, chunks, isLent) => {
          original(unread, connection, chunks, false)
          if (isLent) chunks.forEach(releaseBuffer)
        }`,
    ),
    run: { scenario: 'buffer-reused-in-flight' },
  },
  {
    name: 'every fiftieth request leaves a repeating timer',
    rules: ['L7'],
    patches: instead(
      'transport/links/open-requests.ts',
      'take',
      `(id) => {
          const again = () => void clock.setTimeout(again, 1_000)
          if (id % 50 === 0) again()
          return original(id)
        }`,
    ),
    run: { scenario: 'back-to-baseline' },
  },
  {
    name: 'answers are sent out of order',
    rules: ['W3'],
    patches: [
      ...instead(
        'actors/connection/queue.ts',
        'mayBegin',
        '({ open }, apiKey) => open.length < 99 || apiKey === PRODUCE_KEY',
      ),
      ...instead(
        'actors/connection/queue.ts',
        'shiftDone',
        `({ open }) => {
          const at = open.findIndex(({ isDone }) => isDone)
          return at < 0 ? undefined : open.splice(at, 1)[0]
        }`,
      ),
    ],
    run: { ...settled, faultyMs: 5_000, mix: restless({ pipelined: 500 }) },
  },
  {
    name: 'a second process is registered while the first one lives',
    rules: ['N6'],
    patches: instead('actors/controller/brokers.ts', 'isTaken', '() => false'),
    run: { scenario: 'second-process-of-one-id' },
  },
  {
    name: 'a new controller takes a broker for ended until its first heartbeat',
    rules: ['N7', 'scenario: the successor stays unfenced'],
    patches: instead(
      'actors/controller/broker-processes.ts',
      'trackProcesses',
      '(ports) => ({ ...original(ports), isSilent: ports.registrations.hasNoHeartbeat })',
    ),
    run: { scenario: 'late-registration-of-an-ended-process' },
  },
  {
    name: 'a request of an earlier incarnation is accepted',
    rules: ['N6', 'scenario: a heartbeat with an old broker epoch is refused'],
    patches: instead(
      'actors/controller/cluster.ts',
      'checkBrokerEpoch',
      `(cluster, id, epoch) =>
  original(cluster, id, Math.max(epoch, cluster.image.brokers().get(id)?.epoch ?? epoch))`,
    ),
    run: { scenario: 'second-process-of-one-id' },
  },
  {
    name: 'two processes with the same id keep running',
    rules: ['N6'],
    patches: instead('transport/links/nats/duplicate-id.ts', 'isOlder', '() => false'),
    run: { scenario: 'copied-configuration' },
  },
  {
    name: 'a broker counts as dead if one NATS server does not know it',
    rules: ['N7'],
    patches: [
      ...withoutProbeConnections,
      ...instead('transport/links/nats/route-watch.ts', 'isElsewhere', 'async () => false'),
    ],
    run: { scenario: 'route-split' },
  },
  {
    name: 'a broker counts as dead if it is silent at another NATS server',
    rules: ['N7'],
    patches: [
      ...withoutProbeConnections,
      ...instead('transport/links/nats/probe-connections.ts', 'resultOf', "() => 'noResponders'"),
    ],
    run: { scenario: 'silent-behind-a-broken-route' },
  },
  {
    name: 'a broker counts as dead while it slowly connects to another NATS server',
    rules: ['N7'],
    patches: withoutProbeConnections,
    run: { scenario: 'nats-rolling-restart' },
  },
  {
    name: 'a node never returns to its own NATS server',
    rules: ['N11'],
    patches: instead(
      'transport/links/nats/route-watch.ts',
      'isReachedFromHome',
      'async () => false',
    ),
    run: { scenario: 'nats-rolling-restart' },
  },
  {
    name: 'a node that starts at a NATS server without routes stays alone',
    rules: ['N11'],
    patches: instead('transport/links/nats/route-watch.ts', 'lookFor', 'async () => {}'),
    run: { scenario: 'start-at-a-server-without-routes' },
  },
  {
    name: 'a node returns to a NATS server without routes',
    rules: ['N11'],
    patches: instead(
      'transport/links/nats/route-watch.ts',
      'isReachedFromHome',
      'async () => true',
    ),
    run: { scenario: 'nats-rolling-restart' },
  },
  {
    name: 'a node handles a request at both NATS servers of a move',
    rules: ['N11'],
    patches: instead('actors/nats/copies.ts', 'isCopy', '() => false'),
    run: { scenario: 'nats-rolling-restart' },
  },
  {
    name: 'a node leaves its NATS server before the others know of the new one',
    rules: ['N11'],
    patches: instead(
      'actors/nats/lane-sockets.ts',
      'closeLater',
      '(lane, old) => void close(lane, old)',
    ),
    run: { scenario: 'nats-rolling-restart' },
  },
  {
    name: 'a slow handshake with NATS never gets more time',
    rules: ['N10'],
    patches: instead('machines/nats-connection.ts', 'longer', '(ms) => ms'),
    run: { scenario: 'nats-slow-dial' },
  },
  {
    name: 'the late result of a lookup is thrown away',
    rules: ['N10'],
    patches: instead(
      'transport/links/nats/lookups.ts',
      'nameOf',
      '(host) => names.set(host, { waiting: new Set() }).get(host)',
    ),
    run: { scenario: 'nats-slow-dial' },
  },
  {
    name: 'a node stays connected to an isolated NATS server',
    rules: ['N7'],
    patches: instead('transport/links/nats/route-watch.ts', 'moveTo', '() => {}'),
    run: { scenario: 'route-split' },
  },
  {
    name: 'the search for a dead node delays the move from a broken route',
    rules: ['N7'],
    patches: instead(
      'transport/links/nats/route-watch.ts',
      'isDue',
      '() => original({ isMissed: true })',
    ),
    run: { scenario: 'route-splits-after-a-death' },
  },
  {
    name: 'nobody moves if two NATS servers without a route both reach the lowest node',
    rules: ['N7'],
    patches: instead(
      'transport/links/nats/route-watch.ts',
      'lowestOnlyIn',
      '(group) => original(group, [])',
    ),
    run: { scenario: 'one-of-three-routes-breaks' },
  },
  {
    name: 'a node that restarts behind a broken route is not found',
    rules: ['N7'],
    patches: instead('transport/links/nats/route-watch.ts', 'findSuccessor', 'async () => {}'),
    run: { scenario: 'one-of-three-routes-breaks' },
  },
  {
    name: 'the reader of a metadata snapshot keeps its descriptor',
    rules: ['S29'],
    patches: instead(
      'runtime/storage/quorum/snapshots.ts',
      'openSnapshot',
      '(files, ...rest) => original({ ...files, close() {} }, ...rest)',
    ),
    run: { scenario: 'snapshots-come-and-go' },
  },
  {
    name: 'a controller does not register again after another process took its place',
    rules: ['N6'],
    patches: instead('actors/controller/register-self.ts', 'isUpToDate', "() => state !== 'idle'"),
    run: { scenario: 'copied-configuration' },
  },
  {
    name: 'a node starts with the folder of another node',
    rules: ['S11'],
    patches: instead('runtime/storage/files/meta-properties.ts', 'checkOwner', '() => {}'),
    run: { scenario: 'folder-of-another-node' },
  },
]
