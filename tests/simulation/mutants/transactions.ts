/** Mutants of transactions: in the coordinator, in the logs of partitions, and in the offsets of groups. */
import { calm, instead, type Mutant, type MutantRun, settled } from './mutant.ts'

/** Transactional producers, whose processes die or are replaced now and then. */
const tellers: MutantRun = { ...settled, faultyMs: 20_000, mix: calm, workload: ['transactions'] }

const verification = 'runtime/storage/producers/verification.ts'

/** A mutant that seeds must find, and that its scenario must find, too. */
const inBoth = (mutant: Omit<Mutant, 'run'>, scenario: string, run = tellers): Mutant[] => [
  { ...mutant, run },
  { ...mutant, name: `${mutant.name} (scenario)`, run: { scenario } },
]

const confirmsWhenStalled = instead(
  'actors/coordinators/base/log.ts',
  'isStillCoordinator',
  'async (log, tombstone) => log.isStalled() || original(log, tombstone)',
)

export const transactionMutants: Mutant[] = [
  ...inBoth(
    {
      name: 'a transaction that was open before a wait counts as open after it',
      rules: ['T1', 'T2', 'T6'],
      patches: instead(
        verification,
        'checkGuard',
        '(log, b, at, guard) => guard.mustAsk && original(log, b, at, guard)',
      ),
    },
    'produce-races-with-abort',
  ),
  ...inBoth(
    {
      name: 'a batch overtakes an earlier one that could not be verified',
      rules: ['T10'],
      patches: instead(verification, 'checkLowestSequence', '() => {}'),
    },
    'first-batch-not-verified',
    // Some verifications time out, and the next ones succeed.
    { ...tellers, mix: { ...calm, delayMs: 10 }, config: { 'request.timeout.ms': '40' } },
  ),
  {
    name: 'a lost marker is sent again only after the request timeout',
    rules: ['L4'],
    patches: instead(
      'actors/coordinators/transaction/markers.ts',
      'createMarkers',
      '(ports) => original({ ...ports, write: (leader, request) => ports.write(leader, request) })',
    ),
    run: { scenario: 'lost-between-brokers' },
  },
  {
    name: 'a partition without a leader gets no marker',
    rules: ['T6', 'T1', 'T2', 'T8', 'L3', 'L4'],
    patches: instead(
      'actors/coordinators/transaction/markers.ts',
      'leaderOf',
      '(of) => (original(of) < 0 ? undefined : original(of))',
    ),
    run: { ...tellers, isLedgerThin: true },
  },
  ...inBoth(
    {
      name: 'a verification outlasts the marker of its transaction',
      rules: ['T1', 'T2', 'T6'],
      patches: instead(
        verification,
        'endVerifications',
        '(log, b, at) => isControl(b, at) || original(log, b, at)',
      ),
    },
    'produce-races-with-abort',
    // Ordinary seeds, as `npm run simulate -- --faulty 20` draws them.
    { faultyMs: 20_000, without: [] },
  ),
  {
    name: 'only the first offset of a partition counts in a transaction',
    rules: ['T8'],
    patches: instead(
      'actors/coordinators/group/transactional-offsets.ts',
      'addPending',
      '(env, shard, of) => shard.pending.has(of.groupId, of.key) || original(env, shard, of)',
    ),
    run: tellers,
  },
  {
    name: 'a repeated marker ends the offsets that follow it',
    rules: ['T8'],
    patches: instead(
      'actors/coordinators/group/transactional-offsets.ts',
      'completeTransaction',
      '(shard, of) => original(shard, { ...of, markerOffset: undefined })',
    ),
    run: { scenario: 'repeated-marker-before-offsets' },
  },
  {
    name: 'a partition accepts the marker of an old coordinator',
    rules: ['T5'],
    patches: instead('runtime/storage/producers/state.ts', 'checkMarker', '() => {}'),
    run: { scenario: 'marker-of-an-old-coordinator' },
  },
  {
    name: 'a partition accepts a late marker',
    rules: ['T11', 'T5', 'I3', 'T2'],
    patches: instead('runtime/storage/producers/state.ts', 'checkMarker', '() => {}'),
    run: tellers,
  },
  {
    name: 'the last stable offset does not wait for the marker',
    rules: ['T3', 'T2'],
    patches: instead(
      'runtime/storage/log/producer-state.ts',
      'lastStableOffset',
      '(log, highWatermark) => highWatermark',
    ),
    run: tellers,
  },
  {
    name: 'the last stable offset passes a marker that is not committed',
    rules: ['T3'],
    patches: instead(
      'runtime/storage/log/producer-state.ts',
      'dropCommittedMarkers',
      '(log) => original(log, Infinity)',
    ),
    run: { scenario: 'marker-above-the-watermark-at-a-restart' },
  },
  {
    name: 'the index of aborted transactions is not rebuilt after a crash',
    rules: ['T2'],
    patches: instead(
      'runtime/storage/log/recovery.ts',
      'recoverSegment',
      'async (log, segment, ...rest) => { const found = await original(log, segment, ...rest); if (segment.aborted) clearEntries(segment.aborted); return found }',
    ),
    run: { scenario: 'aborted-index-lost' },
  },
  {
    name: 'a former coordinator tells stable offsets',
    rules: ['T8'],
    patches: instead(
      'actors/coordinators/group/transactional-offsets.ts',
      'confirmOffsets',
      '() => true',
    ),
    run: { scenario: 'offsets-at-a-former-coordinator' },
  },
  {
    name: 'a former coordinator takes a commit for a repeat',
    rules: ['T1'],
    patches: instead(
      'actors/coordinators/transaction/requests.ts',
      'confirmRepeat',
      'async () => {}',
    ),
    run: { scenario: 'commit-at-a-former-coordinator' },
  },
  {
    name: 'a coordinator with stalled writes tells stable offsets',
    rules: ['T8'],
    patches: confirmsWhenStalled,
    run: { scenario: 'offsets-at-a-former-coordinator' },
  },
  {
    name: 'a coordinator with stalled writes confirms a commit',
    rules: ['T1'],
    patches: confirmsWhenStalled,
    run: { scenario: 'commit-at-a-former-coordinator' },
  },
  {
    name: 'a late EndTxn ends the next transaction',
    rules: ['T4'],
    patches: instead(
      'machines/transaction-rules.ts',
      'senderOfEnd',
      `(txn, { producerId, producerEpoch }) => {
          const isLate = txn.state === 'Ongoing' && txn.producerEpoch === producerEpoch + 1
          return original(txn, { producerId, producerEpoch: producerEpoch + (isLate ? 1 : 0) })
        }`,
    ),
    run: { scenario: 'late-end-of-transaction' },
  },
  {
    name: 'an offset of an open transaction is visible',
    rules: ['T8'],
    patches: instead(
      'actors/coordinators/group/transactional-offsets.ts',
      'addPending',
      `(env, shard, offset) => {
          original(env, shard, offset)
          completeTransaction(shard, { producerId: offset.producerId, isCommit: true })
        }`,
    ),
    run: tellers,
  },
  {
    name: 'markers are sent before the decision is durable',
    rules: ['T5'],
    patches: [
      ...instead(
        'actors/coordinators/transaction/host.ts',
        'sendEvent',
        `(place, type) => {
          const isStoring = place.txn.actor?.getSnapshot().hasTag('storing') === true
          if (type !== 'stored' || isStoring) original(place, type)
        }`,
      ),
      ...instead(
        'actors/coordinators/transaction/host.ts',
        'store',
        `(place, step, next, partitions) => {
          const stored = original(place, step, next, partitions)
          if (step === 'committing' || step === 'aborting') sendEvent(place, 'stored')
          return stored
        }`,
      ),
    ],
    run: tellers,
  },
  {
    name: 'a leader does not ask the coordinator before the first batch of a transaction',
    rules: ['T6'],
    patches: instead(
      'actors/coordinators/transaction/verification.ts',
      'verifyTransactions',
      '() => undefined',
    ),
    run: { scenario: 'late-produce' },
  },
  {
    name: 'the next transaction begins before the marker of the last one',
    rules: ['T1', 'scenario: the transaction ends'],
    patches: instead(
      verification,
      'isOpen',
      '(producers, id) => producers.get(id)?.currentTxnFirstOffset !== undefined',
    ),
    run: { scenario: 'next-transaction-before-the-marker' },
  },
  {
    name: 'a leader does not check the transactional id again after the verification',
    rules: ['A1'],
    patches: instead(
      'actors/apis/00-produce.ts',
      'checkTransactionalId',
      `(request, caller) => {
          if (!request.isChecked) original(request, caller)
          request.isChecked = true
        }`,
    ),
    run: tellers,
  },
  {
    name: 'a transaction commits the offsets of a consumer that its group does not have',
    rules: ['T11'],
    patches: instead(
      'actors/coordinators/group/classic/offset-rules.ts',
      'checkConsumer',
      '() => {}',
    ),
    run: tellers,
  },
  {
    name: 'a producer gets the last epoch, so that it cannot be fenced',
    rules: ['T9'],
    patches: instead(
      'machines/transaction-rules.ts',
      'isExhausted',
      '(epoch) => epoch >= EPOCH_MAX',
    ),
    run: tellers,
  },
  {
    name: 'an abort with the new epoch is fenced while markers are on their way',
    rules: ['T12'],
    patches: instead(
      'machines/transaction-rules.ts',
      'senderOfEnd',
      "(txn, producer) => (isEarly(txn, producer) ? 'stale' : original(txn, producer))",
    ),
    // A lost marker is repeated long after a request has stopped waiting for it.
    run: { ...tellers, mix: { ...calm, lossRate: 0.03 } },
  },
  {
    name: 'no transaction times out',
    rules: ['T7'],
    patches: instead('machines/transaction-rules.ts', 'isTimedOut', '() => false'),
    run: { scenario: 'timeout-races-with-commit' },
  },
  {
    name: 'a producer id is kept when its epochs are used up',
    rules: ['T9'],
    patches: instead('machines/transaction-rules.ts', 'isExhausted', '() => false'),
    run: { scenario: 'epochs-used-up' },
  },
]
