/**
 * Keeps two writers of one snapshot apart, since they would share a file (R16).
 *
 * A download that was given up may still wait for an answer or a sync. Meanwhile, the replica may get
 * the same snapshot from a new leader, or write it itself. The old download must not delete that file.
 */
import type { QuorumStore, SnapshotWriter } from '../ports/quorum-store.ts'

type SnapshotWriters = Pick<QuorumStore, 'createSnapshot'>

export function createSnapshotWriters(store: SnapshotWriters): SnapshotWriters {
  const openByOffset = new Map<number, SnapshotWriter>()
  return {
    createSnapshot(id) {
      openByOffset.get(id.offset)?.abandon()
      const writer = store.createSnapshot(id)
      openByOffset.set(id.offset, writer)
      function end(how: 'freeze' | 'abandon'): void {
        if (openByOffset.get(id.offset) === writer) openByOffset.delete(id.offset)
        writer[how]()
      }
      return { ...writer, freeze: () => end('freeze'), abandon: () => end('abandon') }
    },
  }
}
