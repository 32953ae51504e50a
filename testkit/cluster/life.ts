/** Decides what the failure of a node means for its cluster, whoever has started that. */
import { deferred } from '../common/deferred.ts'
import type { Kit } from '../kit.ts'

export type Life = {
  /** Resolves with the error of the first node that fails. The other nodes go on. */
  failed: Promise<Error>
  /** Resolves if the whole cluster must end. Only `samsa start` waits for it, since a test or the command of `samsa run` ends its cluster itself. */
  broken: Promise<Error>
  noteFailure(node: number, why: Error): void
}

/**
 * A node that fails by an injected fault stops alone. So does any node of a cluster that belongs to
 * tests, because the next test resets it. Elsewhere nobody would start the node again.
 */
export function watchLife({ operations, mayFail }: Kit, belongsToTests: boolean): Life {
  const [failed, broken] = [deferred<Error>(), deferred<Error>()]
  /** A node may notice a fault of its disk after that is healed, so only its next start clears it. */
  const disks = new Map<number, 'faulty' | 'healed'>()
  operations.listen((operation) => {
    const { call } = operation
    if (call === 'disk.full' || call === 'disk.fail') disks.set(operation.node, 'faulty')
    if (call === 'disk.heal' && disks.has(operation.node)) disks.set(operation.node, 'healed')
    if (call === 'start' && disks.get(operation.node) === 'healed') disks.delete(operation.node)
  })
  function noteFailure(node: number, why: Error): void {
    if (!mayFail.has(node)) failed.resolve(why)
    if (!belongsToTests && !disks.has(node)) broken.resolve(why)
  }
  return { failed: failed.promise, broken: broken.promise, noteFailure }
}
