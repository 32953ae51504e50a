/** For scenarios with `log.flush.before.commit`, the default of a kept directory. */
import { errorCodes } from '../../../transport/protocol/errors.ts'
import { produceTo } from '../clients/raw-produce.ts'
import { hangSyncs } from './hanging-syncs-setup.ts'
import { type Harness, quietScript } from './harness.ts'
import { syncedCommits } from './quiet-script.ts'

export const syncedScript = (seed: number, controllers = 0) =>
  quietScript(seed, { controllers, replicas: [1, 2, 3], config: syncedCommits })

export const PARTITIONS = Array.from({ length: 30 }, (_, partition) => partition)

export const widelySyncedScript = (seed: number) =>
  quietScript(seed, { controllers: 1, partitions: PARTITIONS.length, config: syncedCommits })

/** A dead broker stalls writes for 9 s. */
const STALL_MS_MAX = 4_000
const USUAL_MS_MAX = 200

/** One write waits for the broker's disk, and the next ones do not. When the disk is well again, the broker rejoins. */
export async function writePastSlowDisk(
  harness: Harness,
  id: number,
  slowFor: (ms: number) => void,
) {
  const writeWithin = (ms: number, value: string) =>
    harness.within(ms, 'L11: a write does not wait for a slow disk', harness.send([value]))
  await harness.write(5_000, ['before'])
  slowFor(25_000)
  await writeWithin(STALL_MS_MAX, 'stalled')
  const { isr, leader } = harness.partition()
  harness.require(!isr.includes(id) && leader !== id, 'L11: the replica leaves the ISR', { isr })
  const isTold = harness.trace
    .recent()
    .some(({ node, directory }) => node === id && directory === harness.node(id).directory)
  harness.require(isTold, 'L11: the operator is told which disk is slow')
  for (let second = 0; second < 15; second++) {
    await harness.pass(1_000)
    await writeWithin(USUAL_MS_MAX, `${second}`)
  }
  await harness.waitFor(
    70_000,
    'L11: the replica rejoins',
    () => harness.partition().isr.length === 3,
  )
  harness.require(harness.fencings().length === 0, 'L9: no broker is fenced')
}

export const hangSyncsOf = (harness: Harness, id: number) => (ms: number) =>
  void hangSyncs(harness, [harness.node(id)], ms)

/** The fault `slowSync` draws the time of each sync, and this one does not. @returns ends the fault */
export function delayEachSync(harness: Harness, id: number, ms: number) {
  const { faults } = harness.node(id).disk
  faults.syncMsMin = ms
  return () => {
    faults.syncMsMin = 0
  }
}

/** Writes with acks=1 at broker 1. */
export async function mustTakeOneAck(harness: Harness, value: string) {
  const batch = { topic: 'first', partition: 0, acks: 1 as const, records: [{ value }] }
  const writing = produceTo(harness.client('quick'), harness.node(1).address, batch)
  const { error } = await harness.within(USUAL_MS_MAX, 'L9: acks=1 waits for no sync', writing)
  harness.require(error === errorCodes.NONE, 'L9: the broker takes a write', { error })
}
