/** A disk that can become full or fail. The node sees the same errors as from the operating system. */

import type { Clock } from '../../actors/ports/clock.ts'
import type { Disk } from '../../runtime/system/disk/disk.ts'
import { milliseconds, type OptionsOf, oneOf } from '../../util/shape.ts'
import { type Controls, objectWith, withChecks } from '../controls/control.ts'
import type { ReportOperation } from '../controls/operation.ts'

export const diskOperations = ['read', 'write', 'sync'] as const
export type DiskOperation = (typeof diskOperations)[number]

export const slowFields = () => ({
  /** How much longer each sync takes, in milliseconds. */
  ms: milliseconds(),
})

/** The disk of one node. */
export type DiskFaults = {
  /** Every write fails, as on a full volume (ENOSPC). */
  full(): void
  /** These calls fail with an input/output error (EIO). */
  fail(operation: DiskOperation): void
  /**
   * Each sync takes longer. The controllers wait for it before they respond, for example to a client that
   * creates a topic. Writes with `acks=all` wait for it only if the cluster has a `dataDir`.
   */
  slow(by: OptionsOf<typeof slowFields>): void
  /** The disk works again. Kafka's brokers do not use a failed log directory again before they are restarted. */
  heal(): void
}

export const diskControls: Controls<DiskFaults> = {
  full: { sentence: 'the disk of node {node} is full' },
  fail: {
    parameters: () => ({ operation: oneOf('operation', diskOperations) }),
    sentence: 'each {operation} fails on the disk of node {node}',
  },
  slow: {
    parameters: () => ({ by: objectWith(slowFields()) }),
    sentence: 'each sync takes {ms} ms longer on the disk of node {node}',
    inConsole: { by: ['ms'] },
  },
  heal: {
    route: 'DELETE /nodes/{node}/disk',
    summary: 'Ends the disk faults of a node',
    sentence: 'the disk of node {node} works again',
  },
}

/** `errno` distinguishes Node's system errors from errors in the arguments. */
const systemError = (code: 'EIO' | 'ENOSPC', words: string, syscall: DiskOperation): Error =>
  Object.assign(new Error(`${code}: ${words}, ${syscall}`), {
    errno: { EIO: -5, ENOSPC: -28 }[code],
    code,
    syscall,
  })

type Ports = { node: number; clock: Clock; report: ReportOperation }

export function faultyDisk(
  disk: Disk,
  { node, clock, report }: Ports,
): { disk: Disk; faults: DiskFaults } {
  let isFull = false
  const failing = new Set<DiskOperation>()
  let isHealthy = true
  let slowMs = 0
  /** Syncs that wait, until their time is over or the disk is healed. */
  const waiting = new Set<() => void>()

  const slowDown = (): Promise<void> =>
    new Promise((resolve) => {
      waiting.add(resolve)
      clock.setTimeout(() => {
        waiting.delete(resolve)
        resolve()
      }, slowMs)
    })

  const check = (operation: DiskOperation): void => {
    if (isHealthy) return
    if (failing.has(operation)) throw systemError('EIO', 'i/o error', operation)
    if (isFull && operation === 'write') {
      throw systemError('ENOSPC', 'no space left on device', operation)
    }
  }
  return {
    disk: intercepted(disk, check, () => (slowMs > 0 ? slowDown() : undefined)),
    faults: withChecks<DiskFaults>('disk.', diskControls, {
      full() {
        report({ call: 'disk.full', node })
        isFull = true
        isHealthy = false
      },
      fail(operation) {
        report({ call: 'disk.fail', node, operation })
        failing.add(operation)
        isHealthy = false
      },
      slow(by) {
        report({ call: 'disk.slow', node, ms: by.ms })
        slowMs = by.ms
      },
      heal() {
        report({ call: 'disk.heal', node })
        isFull = false
        slowMs = 0
        for (const resume of waiting) resume()
        waiting.clear()
        failing.clear()
        isHealthy = true
      },
    }),
  }
}

/** Calls `check` before each access to the disk. An asynchronous sync also waits for `delay`. */
function intercepted(
  disk: Disk,
  check: (operation: DiskOperation) => void,
  delay: () => Promise<void> | undefined,
): Disk {
  const checked =
    <Args extends unknown[], T>(operation: DiskOperation, act: (...args: Args) => T) =>
    (...args: Args): T => {
      check(operation)
      return act(...args)
    }
  const checkedLater =
    <Args extends unknown[], T>(act: (...args: Args) => Promise<T>) =>
    async (...args: Args): Promise<T> => {
      check('sync')
      const slow = delay()
      if (slow !== undefined) await slow
      return act(...args)
    }

  return {
    ...disk,
    open(path, mode) {
      if (mode === 'create') check('write')
      return disk.open(path, mode)
    },
    read: checked('read', disk.read),
    readFile: checked('read', disk.readFile),
    write: checked('write', disk.write),
    writev: checked('write', disk.writev),
    writeFile: checked('write', disk.writeFile),
    mkdir: checked('write', disk.mkdir),
    sync: checked('sync', disk.sync),
    syncDirectory: checked('sync', disk.syncDirectory),
    datasync: checkedLater(disk.datasync),
    datasyncDirectory: checkedLater(disk.datasyncDirectory),
    syncVolume: checkedLater(disk.syncVolume),
  }
}
