/** For scenarios in which a broker's own work needs old records from a slow disk (S26). */
import { Violation } from '../checkers/violation.ts'
import type { SimNode } from './cluster.ts'
import type { Harness } from './harness.ts'
import type { Script } from './script.ts'

const STALL_MS_MAX = 200

export const onSlowDisks = (script: Script, bytesPerMs = 50): Script => ({
  ...script,
  shape: { ...script.shape, disk: { bytesPerMs, latencyMs: 1 } },
})

/** From now on, the node must not stand still for its disk, except while it starts. */
export function slowDiskOf(harness: Harness, node: SimNode, topic: string) {
  const { id, disk, machine } = node
  const { block } = machine
  let [step, ms] = [-1, 0]
  machine.block = (moreMs) => {
    ms = step === harness.scheduler.steps() ? ms + moreMs : moreMs
    step = harness.scheduler.steps()
    const words = 'a node waits for old records only in the background'
    const isStall = ms > STALL_MS_MAX && node.running !== undefined
    if (isStall) harness.fail(new Violation('S26', words, { node: id, ms }))
    block(moreMs)
  }
  return {
    /** A broker expects the records of the last seconds in the page cache. */
    untilOld: () => harness.pass(10_000),
    /** Drops the records of the topic from the page cache. */
    evict(): void {
      for (const path of disk.files()) {
        if (path.includes(`/${topic}-0/`) && path.endsWith('.log')) disk.evict(path)
      }
    },
    untilReading: () => harness.waitFor(15_000, 'the disk reads old records', disk.isReading),
    untilRead: () => harness.waitFor(15_000, 'the read ends', () => !disk.isReading()),
  }
}

/** Makes the first of these replicas the leader of partition 0. */
export async function elect(harness: Harness, topic: string, replicas: number[]) {
  const state = () => harness.partition(topic)
  harness.act({ do: 'reassign', topic, partition: 0, replicas })
  await harness.waitFor(5_000, 'the order changes', () => `${state().replicas}` === `${replicas}`)
  harness.act({ do: 'electLeader', topic, partition: 0 })
  await harness.waitFor(5_000, 'the first replica leads', () => state().leader === replicas[0])
}
