/** A consumer with read_committed that a scenario starts after its records were written. */

import type { Stage } from '../world/harness.ts'
import { createConsumer } from './consumer.ts'

/** Reads partition 0 of `first` from its beginning. `read` grows until `stop`. */
export function startLateReader(stage: Stage): { read: string[]; stop(): void } {
  const read: string[] = []
  const { id: topicId } = stage.cluster.newestImage()!.topicByName('first')!
  const consumer = createConsumer(
    (name) => stage.client(`late ${name}`),
    { consumed: ({ value }) => void read.push(value), reset: () => {}, saw: () => {} },
    'read_committed',
  )
  consumer.read({ topicId, topic: 'first', partition: 0 })
  return { read, stop: () => consumer.stop() }
}
