/** A consumer with read_committed that a scenario starts after its records were written. */

import type { Harness } from '../world/harness.ts'
import { createConsumer } from './consumer.ts'

/** Reads partition 0 of `first` from its beginning. `read` grows until `stop`. */
export function startLateConsumer(harness: Harness): { read: string[]; stop(): void } {
  const read: string[] = []
  const { id: topicId } = harness.cluster.newestImage()!.topicByName('first')!
  const consumer = createConsumer(
    (name) => harness.client(`late ${name}`),
    { consumed: ({ value }) => void read.push(value), reset: () => {}, saw: () => {} },
    'read_committed',
  )
  consumer.read({ topicId, topic: 'first', partition: 0 })
  return { read, stop: () => consumer.stop() }
}
