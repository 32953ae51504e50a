/**
 * Mutants of the replication of partitions, and of the records that producers send and consumers
 * read.
 */
import { calm, instead, type Mutant, type MutantRun, restless, settled } from './mutant.ts'

/** Leaders and followers are killed or cut off, and come back. */
const failovers: MutantRun = {
  ...settled,
  faultyMs: 12_000,
  mix: restless({ kill: 2_500, isolate: 4_000, oneWay: 5_000 }),
}

/** Answers are lost, so producers send batches again. */
const lostResponses: MutantRun = {
  ...failovers,
  faultyMs: 10_000,
  mix: restless({ reset: 700, clientCut: 4_000 }),
}

const quiet: MutantRun = { ...settled, faultyMs: 6_000, mix: calm }

export const replicaMutants: Mutant[] = [
  {
    name: 'a replica joins the ISR before it has caught up',
    rules: ['P10', 'P1', 'P2', 'P8'],
    patches: instead(
      'actors/replica/state/isr.ts',
      'hasReachedCommitted',
      '(follower) => follower.logEndOffset >= 0',
    ),
    run: failovers,
  },
  {
    name: 'the high watermark ignores a replica that was proposed for the ISR',
    rules: ['P8', 'P1', 'P10'],
    patches: [
      ...instead('machines/replica.ts', 'maximalIsr', '({ isr }) => isr'),
      ...instead('actors/replica/leader/advance-high-watermark.ts', 'isAboutToJoin', '() => false'),
    ],
    run: { scenario: 'two-join-at-once' },
  },
  {
    name: 'the high watermark does not wait for all followers',
    rules: ['P8', 'P1', 'P2'],
    patches: instead(
      'actors/replica/leader/advance-high-watermark.ts',
      'counted',
      '(partition, own) => original(partition, own).slice(1)',
    ),
    run: { ...quiet, mix: { ...calm, delayMs: 5 } },
  },
  {
    name: 'the high watermark rises although the ISR is below min.insync.replicas',
    rules: ['P8', 'P16'],
    patches: instead('actors/replica/state/replica.ts', 'hasMinIsr', '() => true'),
    run: { scenario: 'alone-in-the-isr' },
  },
  {
    name: 'the high watermark ignores a replica that has caught up',
    rules: ['P8'],
    patches: instead(
      'actors/replica/leader/advance-high-watermark.ts',
      'isAboutToJoin',
      '() => false',
    ),
    run: { scenario: 'two-join-at-once' },
  },
  {
    name: 'the high watermark waits for a replica with a backlog',
    rules: ['P8'],
    patches: instead(
      'actors/replica/leader/advance-high-watermark.ts',
      'isAboutToJoin',
      '(replica, follower, ...rest) => original(replica, { ...follower, keepsUp: true }, ...rest)',
    ),
    run: { scenario: 'writes-pass-a-replica-that-catches-up' },
  },
  {
    name: 'the leader epoch of a fetch is not checked',
    rules: ['P13', 'P4', 'P5'],
    patches: instead('actors/replica/fetch/read-checks.ts', 'compareLeaderEpochs', "() => 'NONE'"),
    run: { ...failovers, mix: restless({ kill: 1_500, isolate: 3_000 }, { delayMs: 20 }) },
  },
  {
    name: 'a follower truncates to its high watermark',
    rules: ['P1', 'P2', 'P3'],
    patches: instead('actors/replica/follower/truncation.ts', 'hasLeaderEpochs', '() => false'),
    run: failovers,
  },
  {
    name: 'a fetch from a diverging log is answered with records',
    rules: ['P4', 'R11', 'P15', 'P14'],
    patches: instead('actors/replica/fetch/read-checks.ts', 'hasDiverged', '() => false'),
    run: { scenario: 'bound-before-truncation' },
  },
  {
    name: 'the high watermark of a follower is above its log end',
    rules: ['P15', 'P7'],
    patches: instead(
      'actors/replica/follower/follower.ts',
      'highWatermarkIn',
      '(own, highWatermark) => highWatermark + 1',
    ),
    run: quiet,
  },
  {
    name: 'a follower uses its log end as the high watermark',
    rules: ['P7'],
    patches: instead(
      'actors/replica/follower/follower.ts',
      'highWatermarkIn',
      '(own) => own.endOffset()',
    ),
    run: { ...quiet, mix: { ...calm, delayMs: 5 } },
  },
  {
    name: 'the high watermark of a leader falls',
    rules: ['P5', 'P15'],
    patches: instead(
      'actors/replica/leader/advance-high-watermark.ts',
      'raise',
      `(partition, next) => {
          partition.highWatermark = next % 7 === 6 ? next - 2 : next
          return true
        }`,
    ),
    run: quiet,
  },
  {
    name: 'truncation leaves old entries in the leader epoch table',
    rules: ['P14'],
    patches: instead('runtime/storage/log/leader-epochs.ts', 'truncateEpochsFromEnd', '() => {}'),
    run: { scenario: 'cut-takes-its-epoch-along' },
  },
  {
    name: 'truncation leaves old entries in the leader epoch table of a compacted log',
    rules: ['P14'],
    patches: instead(
      'runtime/storage/log/truncate.ts',
      'truncateTo',
      `(log, offset) => {
          const { entries } = log.epochs
          original(log, offset)
          if (mayHaveGaps(log)) log.epochs.entries = entries
        }`,
    ),
    run: { scenario: 'compacted-after-an-empty-epoch' },
  },
  {
    name: 'acks=all is accepted although the ISR is below min.insync.replicas',
    rules: ['P16'],
    patches: instead(
      'actors/replica/leader/append.ts',
      'write',
      '(appending, options) => original(appending, { ...options, requiredAcks: 1 })',
    ),
    run: { ...failovers, controllers: 3, faultyMs: 15_000, mix: restless({ kill: 700 }) },
  },
  {
    name: 'consumers read up to the log end',
    rules: ['P7'],
    patches: instead(
      'actors/replica/state/readable.ts',
      'readableEnd',
      '(_, log) => log.endOffset()',
    ),
    run: { ...quiet, mix: { ...calm, delayMs: 5 } },
  },
  {
    name: 'an ISR change ignores the partition epoch',
    rules: ['P11', 'P9', 'P10'],
    patches: [
      ...instead(
        'actors/controller/alter-partition.ts',
        'validate',
        `(cluster, caller, before, request, isr) => {
  const partitionEpoch = Math.max(request.partitionEpoch, before.partitionEpoch)
  return original(cluster, caller, before, { ...request, partitionEpoch }, isr)
}`,
      ),
      // Without this patch, copies of one request would be processed only once.
      ...instead('actors/broker/controller-channel.ts', 'isDecidedOnce', '() => false'),
    ],
    run: { scenario: 'late-isr-expansion' },
  },
  {
    name: 'a fenced broker stays in its ISRs',
    rules: ['P9'],
    patches: instead(
      'actors/controller/registrations.ts',
      'jobOf',
      `(change, ...more) => {
  const job = original(change, ...more)
  return change.fenced === 1 ? { ...job, steps: [...job.steps].slice(-1).values() } : job
}`,
    ),
    run: failovers,
  },
  {
    name: 'a replica outside the ISR is elected',
    rules: ['P18', 'P1', 'P2'],
    patches: instead(
      'actors/controller/partition-change.ts',
      'elect',
      `(before, desired, rules) => {
  const election = rules.election === 'online' ? 'unclean' : rules.election
  return original(before, desired, { ...rules, election })
}`,
    ),
    run: { ...failovers, mix: restless({ kill: 1_200 }) },
  },
  {
    name: 'a reassignment ends when its leader fails, and elects a replica that has not caught up',
    rules: ['P18'],
    patches: instead(
      'actors/controller/partition-change.ts',
      'partitionChange',
      `(topicId, known, target, rules) => {
  const { leader, removingReplicas: removing } = known
  if (!removing.includes(leader) || target.isr?.includes(leader) !== false) {
    return original(topicId, known, target, rules)
  }
  const replicas = known.replicas.filter((id) => !removing.includes(id))
  const ended = { ...target, replicas, addingReplicas: [], removingReplicas: [] }
  return original(topicId, { ...known, addingReplicas: [] }, ended, { ...rules, election: 'unclean' })
}`,
    ),
    run: { scenario: 'reassignment-loses-its-leader' },
  },
  {
    name: 'a new leader keeps the leader epoch of its predecessor',
    rules: ['P12', 'P5'],
    patches: instead(
      'actors/metadata/apply.ts',
      'changedPartition',
      '(before, record) => ({ ...original(before, record), leaderEpoch: before.leaderEpoch })',
    ),
    run: failovers,
  },
  {
    name: 'only four batches of a producer are remembered',
    rules: ['I1', 'I4'],
    patches: instead(
      'runtime/storage/producers/batches.ts',
      'addProducerBatch',
      '(packed, b, at) => original(packed, b, at).slice(-4 * FIELDS)',
    ),
    run: { scenario: 'retry-after-leader-kill' },
  },
  {
    name: "a former leader's last batches are forgotten",
    rules: ['I1'],
    patches: instead(
      'runtime/storage/producers/batches.ts',
      'addProducerBatch',
      '(packed, b, at) => original(packed, b, at).slice(-5 * FIELDS)',
    ),
    run: { scenario: 'retry-after-later-batches' },
  },
  {
    name: "a new batch with the sequences of a former leader's counts as a retry",
    rules: ['I1'],
    patches: instead('runtime/storage/log/retries.ts', 'hasSameRecords', '() => true'),
    run: { scenario: 'sequences-begin-anew' },
  },
  {
    name: 'a retried batch is stored again',
    rules: ['I1', 'O6'],
    patches: [
      ...instead('runtime/storage/producers/state.ts', 'findDuplicate', '() => undefined'),
      ...instead(
        'runtime/storage/producers/state.ts',
        'isNextSequence',
        '(sequence, last) => sequence <= last + 1',
      ),
    ],
    run: lostResponses,
  },
  {
    name: 'a batch after a gap in the sequences is stored',
    rules: ['I2'],
    patches: instead(
      'runtime/storage/producers/state.ts',
      'isNextSequence',
      '(sequence, last) => sequence > last',
    ),
    run: { scenario: 'gap-in-the-sequences' },
  },
  {
    name: 'a batch with an older producer epoch is stored',
    rules: ['I3'],
    patches: instead('runtime/storage/producers/state.ts', 'isFenced', '() => false'),
    run: { ...quiet, mix: { ...calm, delayMs: 5 } },
  },
  {
    name: 'a batch above message.max.bytes is stored',
    rules: ['M10'],
    patches: instead('runtime/storage/validation/validation.ts', 'checkSize', '() => {}'),
    run: { scenario: 'batch-too-large' },
  },
  {
    name: 'a reassignment puts its new replicas into the ISR beside the leader that it elects',
    rules: ['P19', 'P10'],
    patches: instead(
      'actors/controller/reassignments.ts',
      'startReassignment',
      '(cluster, of, target, more) => ({ ...original(cluster, of, target, more), isr: [...target] })',
    ),
    run: { scenario: 'reassigned-before-its-election' },
  },
  {
    name: 'a reassignment shrinks the ISR below min.insync.replicas',
    rules: ['P19'],
    patches: instead(
      'actors/controller/partition-change.ts',
      'maybeCompleteReassignment',
      '(desired, rules) => original(desired, { ...rules, minIsr: 0 })',
    ),
    run: { scenario: 'reassignment-keeps-min-isr' },
  },
  {
    name: 'truncation leaves the state of producers unchanged',
    rules: ['I4', 'I1', 'I2'],
    patches: instead('runtime/storage/log/producer-state.ts', 'restoreProducers', '() => {}'),
    run: failovers,
  },
  {
    name: 'two brokers hand out the same producer ids',
    rules: ['I5'],
    patches: instead(
      'actors/controller/brokers.ts',
      'allocateProducerIds',
      `(...all) => {
  const decision = original(...all)
  decision.records[0].nextProducerId -= 999
  return decision
}`,
    ),
    run: quiet,
  },
  {
    name: 'a fetch skips a record at its start',
    rules: ['O9', 'P15'],
    patches: instead(
      'actors/replica/fetch/read-checks.ts',
      'readRecords',
      `(log, from, maxBytes, upTo, ...more) => {
          const skipped = from % 2 === 1 && from + 1 < upTo ? 1 : 0
          return original(log, from + skipped, maxBytes, upTo, ...more)
        }`,
    ),
    run: { ...quiet, mix: { ...calm, delayMs: 20 } },
  },
  {
    name: 'an answer to a consumer lacks its second batch',
    rules: ['O8'],
    patches: instead(
      'actors/replica/fetch/read-partition.ts',
      'readPartition',
      `(entry, position, reading) => {
          const fetched = original(entry, position, reading)
          const { records } = fetched
          const sizeAt = (at) => (at < records.length ? 12 + records.readInt32BE(at + 8) : 0)
          const first = sizeAt(0)
          const second = first + sizeAt(first)
          if (entry.session.replicaId < 0 && second > first) {
            fetched.records = Buffer.concat([records.subarray(0, first), records.subarray(second)])
          }
          return fetched
        }`,
    ),
    run: { ...failovers, mix: restless({ clientCut: 1_500 }) },
  },
  {
    name: 'consumers get new records only at every 37th fetch',
    rules: ['O12'],
    patches: instead(
      'actors/replica/fetch/read-checks.ts',
      'checkFetchOffset',
      `(entry, partition, leaderOnly) => {
          const position = original(entry, partition, leaderOnly)
          if (position.kind !== 'readable' || entry.session.replicaId >= 0) return position
          partition.reads = (partition.reads ?? 0) + 1
          return partition.reads % 37 === 0 ? position : { ...position, upTo: entry.fetchOffset }
        }`,
    ),
    run: { ...quiet, workload: [] },
  },
]
