/**
 * Writes the records for which no request waits: elections, and no-op records that show followers
 * a current offset.
 */
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import type { Cluster } from './cluster.ts'
import type { Job, Jobs } from './jobs.ts'
import type { Writer } from './writer.ts'

export type Periodic = {
  write(recordsOf: (cluster: Cluster) => MetadataRecord[]): void
  /** Starts a job, unless it still runs from the last time. */
  elect(jobOf: (cluster: Cluster) => Job): void
  /** Writes a no-op record if nothing else was written since the last call. */
  writeNoOp(): void
}

export function createPeriodic(ports: {
  writer: Writer
  cluster: Cluster
  jobs: Jobs
  /** The records could not be written. */
  fail: (why: unknown) => void
}): Periodic {
  const { writer, cluster, jobs, fail } = ports
  /** The last offset at the previous no-op record. */
  let quietSince = -1

  function write(recordsOf: (cluster: Cluster) => MetadataRecord[]): void {
    try {
      writer.appendCut(recordsOf(cluster))
    } catch (why) {
      fail(why)
    }
  }

  return {
    write,
    elect(jobOf) {
      try {
        const job = jobOf(cluster)
        if (!jobs.isRunning(job.name)) jobs.start(job)
      } catch (why) {
        fail(why)
      }
    },
    writeNoOp() {
      const { offset } = writer.image()
      if (offset === quietSince) write(() => [{ type: 'NoOpRecord' }])
      quietSince = writer.image().offset
    },
  }
}
