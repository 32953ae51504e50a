/** Decides whether the failure of a node stops its whole cluster. */
import type { Kit } from '../kit.ts'

/** The entry points only state these facts. */
export type ClusterUse = {
  startedBy: 'library' | 'samsa run' | 'samsa start'
  /** A test has the controls, as methods or over HTTP. */
  isControlled: boolean
  /** Whether the command has a setup file. Absent for the library. */
  hasSetup?: boolean
}

export type ClusterLife = {
  /** Resolves with the error of the first node that fails. The other nodes go on. */
  failed: Promise<Error>
  /** Resolves if the whole cluster must end. */
  broken: Promise<Error>
  noteFailure(node: number, why: Error): void
  /** A button of the console has broken this node's disk. The page shows the failure, so `failed` ignores it. */
  noteButton(node: number): void
}

/**
 * A node that fails by an injected fault stops alone. So does any node of a cluster that a program or
 * test owns. In other clusters nobody would restart the node, so all nodes stop.
 */
export function watchLife(
  operations: Kit['operations'],
  { startedBy, isControlled, isTemporary }: ClusterUse & { isTemporary: boolean },
): ClusterLife {
  const hasOwner = startedBy !== 'samsa start' || (isControlled && isTemporary)
  const [failed, broken] = [Promise.withResolvers<Error>(), Promise.withResolvers<Error>()]
  /** A node may notice a disk fault after it is healed, so only the next start clears the entry. */
  const disks = new Map<number, { isHealed?: true; isByButton?: true }>()
  operations.listen((operation) => {
    const { call } = operation
    if (call === 'disk.full' || call === 'disk.fail') disks.set(operation.node, {})
    if (call !== 'disk.heal' && call !== 'start') return
    const disk = disks.get(operation.node)
    if (call === 'disk.heal' && disk) disk.isHealed = true
    if (call === 'start' && disk?.isHealed) disks.delete(operation.node)
  })
  return {
    failed: failed.promise,
    broken: broken.promise,
    noteButton: (node) => void disks.set(node, { isByButton: true }),
    noteFailure(node, why) {
      const injected = disks.get(node)
      if (!injected?.isByButton) failed.resolve(why)
      if (!injected && !hasOwner) broken.resolve(why)
    },
  }
}
