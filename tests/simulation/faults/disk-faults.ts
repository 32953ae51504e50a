/**
 * Faults of disks. A node ends when the log directory with its metadata fails. When another
 * directory fails, the node continues with the rest (S8), and gets the failed one back at its next
 * start.
 */
import { replaceFile } from '../../../runtime/storage/files/small-files.ts'
import { Violation } from '../checkers/violation.ts'
import type { SimLogDirectory, SimNode } from '../world/cluster.ts'
import { calmAlter, calmCheck, DiskError } from '../world/disk.ts'
import type { Target } from '../world/script.ts'
import { damageDisk, type Lost, loseFile } from './damage.ts'
import type { FaultPorts, Performed } from './faults.ts'
import { staleReads } from './stale-reads.ts'
import type { Operator } from './voter-faults.ts'

export type DiskFaultPorts = FaultPorts & {
  find(target: Target): SimNode | undefined
  /** Whether the disk of this node may lose data. */
  mayLose(node: SimNode): boolean
  operator: Operator
  lasting(ms: number, end: () => void): true
  startLater(node: SimNode, ms: number): true
  /** All faults have ended, for good or while an operator changes files. */
  isHealed(): boolean
  /** Counts a fault that was started earlier and takes effect now. */
  happened(name: DiskFaultName): void
}

type DiskFaultName =
  'wipe' | 'replaceDirectory' | 'bitFlip' | 'fileLost' | 'oldCopy' | 'staleRead' | 'diskError'

/** The maximum time from a failed call to its consequence. A paused event loop adds to it. */
const strickenMs = 10_000

export function createDiskFaults(ports: DiskFaultPorts): Pick<Performed, DiskFaultName> {
  const {
    scheduler,
    trace,
    cluster,
    checker,
    fail,
    find,
    mayLose,
    operator,
    lasting,
    startLater,
    isHealed,
    happened,
  } = ports

  /** @param end identifies the life in which the error happened */
  function laterOn(node: SimNode, end: () => void, look: () => void): void {
    scheduler.after(strickenMs, () => {
      if (node.end !== end) return
      if (node.machine.isPaused() || node.parts === undefined) laterOn(node, end, look)
      else look()
    })
  }

  function strike(node: SimNode, end: () => void, operation: string): void {
    node.isStricken = true
    const rule = operation === 'sync' ? 'S6' : 'S8'
    scheduler.after(strickenMs, function look() {
      if (node.end !== end) return
      if (node.machine.isPaused()) return void scheduler.after(strickenMs, look)
      fail(
        new Violation(rule, 'a node stops if the log directory with its metadata fails', {
          node: node.id,
          operation,
        }),
      )
    })
  }

  function setOffline(node: SimNode, end: () => void, path: string, operation: string): void {
    node.offline.add(path)
    laterOn(node, end, () => {
      const known = node.parts?.broker?.host.replicas.directories() ?? []
      if (known.every((each) => each.path !== path || !each.online)) return
      const rule = operation === 'sync' ? 'S6' : 'S8'
      const words = 'a failed log directory is not used any more'
      fail(new Violation(rule, words, { node: node.id, path, operation }))
    })
  }

  /**
   * Starts a node that lacks a file. It may refuse to start if the error names the file. Then the
   * file is put back.
   */
  function startRejecting(node: SimNode, ms: number, lost: Lost | undefined): true {
    if (lost !== undefined) {
      node.refused = (why) => {
        const dir = lost.path.slice(0, lost.path.lastIndexOf('/'))
        const isTold = String(why).includes(lost.path) || String(why).includes(dir)
        const details = { node: node.id, path: lost.path, why: String(why) }
        if (!isTold)
          fail(new Violation('S5', 'a node that refuses to start names the file', details))
        replaceFile(node.disk, dir, lost.path.slice(dir.length + 1), lost.bytes)
        checker.lost(node.id)
        scheduler.after(200, () => {
          if (node.end === undefined) cluster.start(node)
        })
      }
    }
    return lasting(ms, () => {
      if (node.end === undefined) cluster.start(node)
    })
  }

  function copyOnceStopped(
    node: SimNode,
    places: readonly SimLogDirectory[],
    afterMs: number,
    forMs: number,
  ): void {
    scheduler.after(500, () => {
      if (isHealed()) return
      if (node.running !== undefined) return copyOnceStopped(node, places, afterMs, forMs)
      // If the node was killed in the meantime, the copy has no marker of a clean stop.
      const copies = places.map(({ path }) => node.disk.copy(path))
      if (node.end === undefined) cluster.start(node)
      scheduler.after(afterMs, () => {
        if (isHealed() || node.end === undefined || !mayLose(node)) return
        cluster.kill(node)
        node.isSuspect = true
        for (const copy of copies) node.disk.putBack(copy)
        trace.note('old copy', { node: node.id, places })
        checker.restored(node)
        happened('oldCopy')
        startLater(node, forMs)
      })
    })
  }

  return {
    // A voter with an empty disk is an observer until it replaces its old disk (KIP-853). A static one
    // keeps its vote, with restrictions (R23).
    wipe({ node: target, forMs }) {
      const node = find(target)
      if (node?.end === undefined || !mayLose(node) || !operator.canSpare(node)) return false
      // The leader may still count what the old disk has acknowledged.
      checker.quorum.lost(node.id)
      cluster.wipe(node)
      checker.lost(node.id)
      return startLater(node, forMs)
    },
    replaceDirectory({ node: target, directory, forMs }) {
      const node = find(target)
      const others = node?.directories.slice(1) ?? []
      if (node?.end === undefined || others.length === 0 || !mayLose(node)) return false
      cluster.replaceDirectory(node, others[directory % others.length]!.path)
      checker.lost(node.id)
      return startLater(node, forMs)
    },
    bitFlip({ node: target, forMs, ...damage }) {
      const node = find(target)
      if (node?.end === undefined || !mayLose(node)) return false
      const isOfQuorum = damage.of === 'metadata' || damage.of === 'snapshot'
      if (isOfQuorum && !operator.canSpare(node)) return false
      if (isOfQuorum) operator.damaged(node)
      cluster.kill(node)
      node.isSuspect = node.isBroker
      const done = damageDisk(node, checker, damage)
      trace.note('damage', { node: node.id, of: damage.of, ...done?.told })
      checker.lost(node.id)
      return startRejecting(node, forMs, done?.lost)
    },
    fileLost(fault) {
      const { node: target, how, forMs, lastOf } = fault
      const node = find(target)
      if (node?.end === undefined || (lastOf === undefined && !mayLose(node))) return false
      cluster.kill(node)
      if (lastOf !== undefined) {
        trace.note('file lost', { node: node.id, how, path: loseFile(node, fault)?.path })
        return startLater(node, forMs)
      }
      node.isSuspect = node.isBroker
      const lost = loseFile(node, fault)
      trace.note('file lost', { node: node.id, how, path: lost?.path })
      checker.lost(node.id)
      return startRejecting(node, forMs, lost)
    },
    oldCopy({ node: target, afterMs, forMs }) {
      const node = find(target)
      if (node?.running === undefined) return false
      const places = node.directories.slice(node.isController ? 1 : 0)
      if (places.length === 0) return false
      cluster.stop(node)
      copyOnceStopped(node, places, afterMs, forMs)
      // The fault is counted when the copy is put back.
      return false
    },
    staleRead({ node: target, seed, forMs }) {
      const node = find(target)
      if (node?.running === undefined) return false
      const { disk, id } = node
      let count = 0
      const alterOne = staleReads(disk, seed, (told) => {
        trace.note('stale read', { node: id, ...told })
        if (count++ === 0) happened('staleRead')
      })
      // Leave the reads of a start alone, since the node does not repeat them. `bitFlip` covers
      // wrong data at a start.
      const alter: typeof alterOne = (...read) => {
        if (node.running !== undefined) alterOne(...read)
      }
      disk.faults.alter = alter
      lasting(forMs, () => {
        if (disk.faults.alter === alter) disk.faults.alter = calmAlter
      })
      // The fault is counted when a read returns old data.
      return false
    },
    diskError({ node: target, directory, firstIn, after = '', operation, code, share, forMs }) {
      const node = find(target)
      if (node === undefined) return false
      const { faults } = node.disk
      let { path: failing } = node.directories[directory % node.directories.length]!
      let awaited = firstIn
      let lastPath = ''
      const check: typeof faults.check = (called, path, isHeard = true) => {
        if (called !== operation) return
        if (awaited !== undefined) {
          const isAwaited = path.includes(awaited) && lastPath.includes(after)
          lastPath = path
          if (!isAwaited) return
          failing = node.directories.find((each) => path.startsWith(`${each.path}/`))!.path
          awaited = undefined
        }
        if (!(path === failing || path.startsWith(`${failing}/`))) return
        const { end } = node
        if (isHeard && end !== undefined && !node.isStricken && !node.offline.has(failing)) {
          trace.note('disk error', { node: node.id, operation, code, path })
          if (failing === node.directory) strike(node, end, operation)
          else setOffline(node, end, failing, operation)
        }
        throw new DiskError(code, path, share)
      }
      faults.check = check
      return lasting(forMs, () => {
        if (faults.check === check) faults.check = calmCheck
        if (node.offline.has(failing)) cluster.kill(node)
        if (node.end === undefined) cluster.start(node)
      })
    },
  }
}
