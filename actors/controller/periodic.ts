/**
 * Writes the records for which no request waits: elections, and no-op records that show followers
 * a current offset.
 */
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import type { Clock } from '../ports/clock.ts'
import type { Cluster } from './cluster.ts'
import { ELECTIONS_PER_RUN } from './elections.ts'
import type { Writer } from './writer.ts'

/** The pause between two runs of elections, as in Kafka, so that requests are served in between. */
const NEXT_RUN_MS = 10

export type Periodic = {
  /** @returns the number of records */
  write(recordsOf: (cluster: Cluster) => MetadataRecord[]): number
  /** Writes as many runs of elections as are due. */
  elect(recordsOf: (cluster: Cluster) => MetadataRecord[]): void
  /** Writes a no-op record if nothing else was written since the last call. */
  writeNoOp(): void
}

export function createPeriodic(ports: {
  writer: Writer
  cluster: Cluster
  clock: Clock
  /** The records could not be written. */
  fail: (why: unknown) => void
}): Periodic {
  const { writer, cluster, clock, fail } = ports
  /** The last offset at the previous no-op record. */
  let quietSince = -1

  function write(recordsOf: (cluster: Cluster) => MetadataRecord[]): number {
    try {
      const records = recordsOf(cluster)
      if (records.length > 0) writer.appendCut(records)
      return records.length
    } catch (why) {
      fail(why)
      return 0
    }
  }

  function elect(recordsOf: (cluster: Cluster) => MetadataRecord[]): void {
    const startEpoch = writer.epoch()
    if (write(recordsOf) < ELECTIONS_PER_RUN) return
    // The run reached its limit. Continue soon instead of at the next interval.
    clock.setTimeout(() => {
      if (writer.epoch() === startEpoch) elect(recordsOf)
    }, NEXT_RUN_MS)
  }

  return {
    write,
    elect,
    writeNoOp() {
      const { offset } = writer.image()
      if (offset === quietSince) write(() => [{ type: 'NoOpRecord' }])
      quietSince = writer.image().offset
    },
  }
}
