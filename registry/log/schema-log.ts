/** A registry reads and writes `_schemas` on demand, as a Kafka client. Registries never talk directly. */

import type { ChartPorts } from '../../actors/hosting/host-chart.ts'
import { SCHEMAS_TOPIC } from '../../actors/metadata/topic-names.ts'
import type { Clock } from '../../actors/ports/clock.ts'
import type { Random } from '../../actors/ports/random.ts'
import { systemRandom } from '../../runtime/system/random.ts'
import type { RecordEntry } from '../../transport/records/entry.ts'
import { writeIdOf } from './batch.ts'
import { createCatchUp } from './catch-up.ts'
import { createReader } from './reader.ts'
import {
  createReservedIds,
  type LogName,
  type ReservationPorts,
  type ReservedIds,
} from './reserved-ids.ts'
import type { SchemasTopicOptions } from './topic.ts'
import type { Decide } from './write.ts'
import { createSchemaWriter } from './writer.ts'

/** The log closes the client when it is closed itself. */
export type SchemaLogPorts = Omit<SchemasTopicOptions, 'topic'> &
  ReservationPorts &
  Omit<ChartPorts, 'clock'> & {
    /** Absent: that of the client. */
    clock?: Clock
    random?: Random
    /** The longest wait of a read or a write. The default outlasts the failover of a broker. @default 15000 */
    timeoutMs?: number
  }

type SchemaLogOptions = SchemaLogPorts & {
  /** Gets each record once, in order. The record is skipped if this throws. */
  apply(key: string, value: string | null, offset: number): void
  /** Drops the state, because the log is read again from its start. `isDeleted`: the topic is a new one. */
  clear(isDeleted: boolean): void
  /** Whether the records that were applied contain a schema id. */
  hasIds?(): boolean
}

/** Both methods create the topic if it is missing, and throw SchemaLogError. */
type SchemaLog = {
  /** Applies every write that was acknowledged before this call. Later `await`s may change the state. */
  caughtUp(): Promise<void>
  /**
   * Calls `decide` on the newest state, appends its records as one batch, and returns its result once they are
   * applied. `decide` runs again if another registry was first, so it must change nothing. Its errors pass through.
   */
  write<T>(decide: Decide<T>): Promise<T>
  ids: ReservedIds
  close(): void
}

export function openSchemaLog(options: SchemaLogOptions): SchemaLog {
  const { client, log, clock = client.clock, random = systemRandom, timeoutMs = 15_000 } = options
  const topic = SCHEMAS_TOPIC
  const ports = { ...options, clock, random, timeoutMs, topic }

  function take(record: RecordEntry): void {
    const { key, value, offset } = record
    const writeId = writeIdOf(record)
    if (writeId !== undefined) writer.noteStored(writeId)
    try {
      if (key !== null) options.apply(key.toString(), value?.toString() ?? null, offset)
    } catch (err) {
      log.warn({ topic, offset, err }, 'skipped a record that cannot be read')
    }
  }

  /** A registry's own deletions keep the highest id. So without any id, a client's tombstones have emptied the log. */
  function logName(): LogName | undefined {
    const at = reader.position()
    const mayBeEmptied = at?.isCompacted && options.hasIds?.() === false
    return at && { name: at.logName, ...(mayBeEmptied && { suffix: `.${at.offset}` }) }
  }

  const reader = createReader({ ...ports, take })
  const catchUp = createCatchUp(reader.readToEnd, ports)
  // A batch that waits for its commit would hold up the reads on the same connection.
  const sender = client.fork()
  const writer = createSchemaWriter({ ...ports, client: sender, reader, catchUp })
  return {
    caughtUp: catchUp.caughtUp,
    write: writer.write,
    ids: createReservedIds(sender, options, logName),
    close() {
      writer.close()
      catchUp.close()
      sender.close()
      client.close()
    },
  }
}
