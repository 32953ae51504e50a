/**
 * Maps the catalogue of faults to the names of `--faults`, and counts how often each fault
 * happened. An entry without a name is covered elsewhere, or says why it is not covered.
 */
import type { FaultName } from '../draw/faults.ts'
import type { TrapFault } from '../migration/plan.ts'
import type { MessageFault } from '../world/paths.ts'

export type CoveredName = FaultName | MessageFault | TrapFault | 'bulkWork'

type Entry = { id: string; what: string; names: readonly CoveredName[]; note?: string }

export const coverage: readonly Entry[] = [
  { id: 'FN1', what: 'messages are lost', names: ['loss'] },
  {
    id: 'FN2',
    what: 'messages arrive twice, also after a restart of the receiver',
    names: ['repeat'],
    note: 'every message twice: scenario answers-come-twice',
  },
  { id: 'FN3', what: 'messages overtake each other', names: ['repeat', 'stall'] },
  {
    id: 'FN4',
    what: 'messages are late, some by ten seconds',
    names: ['stall'],
    note: 'the mean of each seed is drawn: 0.3 ms, or about 10 ms',
  },
  {
    id: 'FN5',
    what: 'nodes are isolated, in one or both directions',
    names: ['isolate', 'oneWay', 'halves', 'flapping', 'bridge'],
  },
  {
    id: 'FN6',
    what: 'a node has a slow link',
    names: ['slowLink', 'bulkWork'],
    note: 'bulkWork is played by --bulk',
  },
  { id: 'FN7', what: 'two nodes do not reach each other', names: ['pair'] },
  {
    id: 'FN8',
    what: 'NATS servers stop: all, one, or one after the other',
    names: ['serverRestart', 'serverLoss', 'rollingRestart'],
  },
  {
    id: 'FN9',
    what: 'after a reconnect, publications and subscriptions are late',
    names: ['subscriptionGap', 'serverRestart'],
    note: 'late publications only with the production link (--nats), which a third of the seeds uses',
  },
  {
    id: 'FN10',
    what: 'the server disconnects a slow consumer and drops its messages',
    names: ['slowConsumer'],
  },
  {
    id: 'FN11',
    what: 'the limit for payloads is as low as 1 KiB',
    names: [],
    note: 'drawn with the production link: --nats BYTES',
  },
  {
    id: 'FN12',
    what: 'a node loses the permission to publish or to subscribe',
    names: ['revoked'],
  },
  { id: 'FN13', what: 'two servers do not reach each other', names: ['routeSplit'] },
  { id: 'FP1', what: 'a node is killed at any point', names: ['kill'] },
  { id: 'FP2', what: 'a node pauses', names: ['pause'] },
  { id: 'FP3', what: 'a node starts with an empty disk', names: ['wipe', 'replaceDirectory'] },
  {
    id: 'FP4',
    what: 'a node starts with an old copy of its disk',
    names: ['oldCopy'],
    note: 'the copy of a voter leaves out the metadata log; with it: scenario old-copy-of-a-voter',
  },
  {
    id: 'FP5',
    what: 'clocks step and drift',
    names: ['clockStep', 'clockDrift'],
    note: 'a clock that stands still: scenario machine-suspended',
  },
  {
    id: 'FP6',
    what: 'the event loop is blocked',
    names: ['pause'],
    note: 'scenarios blocked-controller-loop, prober-stalled',
  },
  {
    id: 'FP7',
    what: 'the operating system kills a node for lack of memory',
    names: ['kill'],
    note: 'the same as a kill: written data stays',
  },
  {
    id: 'FP8',
    what: 'two processes with one id',
    names: ['secondProcess', 'namesake'],
    note: 'with the same directories; with other directories only over the production link',
  },
  { id: 'FP9', what: 'a node crashes soon after each start', names: ['crashLoop'] },
  { id: 'FP10', what: 'mixed versions', names: [], note: 'there is one version' },
  { id: 'FP11', what: 'an exception in an action', names: [], note: 'scenario handler-throws' },
  { id: 'FP12', what: 'voters are added and removed', names: ['changeVoters'] },
  { id: 'FD1', what: 'a disk is full', names: ['diskError'] },
  { id: 'FD2', what: 'reads, writes and syncs fail', names: ['diskError'] },
  { id: 'FD3', what: 'writes are torn', names: ['powerCut'] },
  { id: 'FD4', what: 'writes are short', names: ['diskError'] },
  { id: 'FD5', what: 'bits flip', names: ['bitFlip'] },
  {
    id: 'FD6',
    what: 'a power cut loses unsynced data',
    names: ['powerCut', 'lastReplicaLoses'],
    note: 'on all nodes: in the seeds above 100 that sync before they commit, and in scenario site-loses-power',
  },
  { id: 'FD7', what: 'a disk is read-only', names: ['diskError'] },
  {
    id: 'FD8',
    what: 'writes go to the wrong place, reads return old data',
    names: ['bitFlip', 'staleRead'],
    note:
      'misplaced writes are found at the next start; only reads of partition logs return old data, since no ' +
      'check could find it in small files and indexes, which have no checksum, or in a log that was compacted ' +
      'or deleted since, whose batches have the same offsets and epochs',
  },
  { id: 'FD9', what: 'syncs take long', names: ['slowSync'] },
  {
    id: 'FD10',
    what: 'files are missing or empty',
    names: ['fileLost'],
    note: 'scenario small-file-missing-or-empty',
  },
  {
    id: 'FD11',
    what: 'one of several log directories fails',
    names: ['diskError', 'replaceDirectory'],
  },
  { id: 'FD12', what: 'an operator changes the files of a stopped broker', names: ['changeFiles'] },
  {
    id: 'FD13',
    what: 'names ignore case, open files block a renaming, a virus scanner holds files',
    names: [],
    note: 'a third of the seeds runs on Windows, and a sixth on macOS: --platform NAME',
  },
  { id: 'FC1', what: 'random bytes', names: ['hostile'] },
  {
    id: 'FC2',
    what: 'impossible lengths and counts',
    names: ['hostile'],
    note: 'scenario tiny-frame-huge-array',
  },
  { id: 'FC3', what: 'every API and version, and unknown ones', names: ['hostile'] },
  {
    id: 'FC4',
    what: 'answers are not read for long, requests arrive slowly or only in part, connections break',
    names: ['slowReader', 'slowWriter', 'midAnswer', 'reset', 'clientCut'],
    note: 'a third of the seeds sets connections.max.idle.ms to 20 s',
  },
  {
    id: 'FC5',
    what: 'many connections at once, repeatedly',
    names: ['flood'],
    note: 'a third of the seeds has a lower max.connections',
  },
  { id: 'FC6', what: 'wrong authentication', names: [], note: 'scenario logins-across-failover' },
  { id: 'FC7', what: '1,000 requests at once', names: ['pipelined'] },
  {
    id: 'FC8',
    what: 'zombie producers',
    names: ['zombieProducer'],
    note: 'producers that raise their epoch, and transactional ones that replace each other, are part of the workload',
  },
  {
    id: 'FC9',
    what: 'wrong epochs, ids, offsets and sequences',
    names: ['zombieProducer', 'zombieMember', 'staleReader', 'hostile'],
    note: 'scenarios gap-in-the-sequences, commit-of-a-stranger',
  },
  {
    id: 'FC10',
    what: 'rebalance storms',
    names: [],
    note: 'also part of the workload "groups"; scenario chained-groups-storm',
  },
  {
    id: 'FZ1',
    what: 'sessions with ZooKeeper expire, writes to it are late, and it stops',
    names: ['sessionExpires', 'lateWrites', 'zooKeeperStops'],
    note: 'only with --migration',
  },
]

const isHit = (hits: ReadonlyMap<string, number>, name: string) => `${name} ${hits.get(name) ?? 0}`

/** @param hits by name. If absent, the table has no counts */
export function coverageTable(hits?: ReadonlyMap<string, number>): string {
  return coverage
    .map(({ id, what, names, note }) => {
      const hitNames = hits ? names.map((name) => isHit(hits, name)) : names
      const how = [hitNames.join(', '), note ?? ''].filter((part) => part !== '').join('; ')
      return `  ${id.padEnd(5)} ${what}: ${how}`
    })
    .join('\n')
}
