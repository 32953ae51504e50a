/** Checks each write to ZooKeeper, and compares ZooKeeper with the committed metadata: Z1, Z3. */
import type { MetadataImage } from '../../../actors/metadata/image.ts'
import type { Session, Tree, Write } from '../../support/zookeeper/tree.ts'
import { must } from '../checkers/violation.ts'
import { differences, type Facts, factsOfImage, factsOfZooKeeper } from './facts.ts'

export type WriteChecker = {
  /** Call it with each committed image, in log order. */
  committed(image: MetadataImage): void
  /** The subjects in which ZooKeeper differs from the last image. */
  behind(): string[]
}

/** @param fail gets violations, since the writer would take a thrown one for an error of ZooKeeper */
export function checkWrites(tree: Tree, fail: (why: unknown) => void): WriteChecker {
  const history: { offset: number; facts: Facts }[] = []
  let controller: Session | undefined
  let claimedEpoch = -1

  const numberAt = (path: string, field: string): number =>
    JSON.parse(tree.text(path) || '{}')[field] ?? -1

  function checkWriter({ session, operations }: Write): void {
    const paths = operations.filter(({ type }) => type !== 'check').map(({ path }) => path)
    const details = () => ({ writer: session.name, controller: controller?.name, paths })
    if (paths.includes('/controller_epoch')) {
      const epoch = numberAt('/controller', 'kraftControllerEpoch')
      must(epoch < 0 || epoch >= claimedEpoch, 'Z1', 'a former leader claims nothing', details)
      claimedEpoch = Math.max(claimedEpoch, epoch)
      controller = session
    }
    const isAllowed = session === controller || paths.every((at) => at.startsWith('/brokers/ids/'))
    must(isAllowed, 'Z1', 'only the session of the last claim writes', details)
  }

  /** A write of several multis may have brought some znodes further than the offset. */
  function checkOffset(): void {
    const named = numberAt('/migration', 'kraft_metadata_offset')
    // After the way back, /migration may stay while an old controller writes.
    if (named < 0 || tree.node('/controller')?.owner !== undefined) return
    const from = history.findLastIndex(({ offset }) => offset <= named)
    const images = history.slice(Math.max(0, from)).map(({ facts }) => facts)
    const subjects = differences(factsOfZooKeeper(tree), images)
    const details = () => ({ named, subjects })
    must(subjects.length === 0, 'Z3', 'ZooKeeper contains the offset in /migration', details)
  }

  tree.onWrite((write) => {
    try {
      checkWriter(write)
      checkOffset()
    } catch (why) {
      fail(why)
    }
  })
  return {
    committed: (image) => void history.push({ offset: image.offset, facts: factsOfImage(image) }),
    behind: () => differences(factsOfZooKeeper(tree), [history.at(-1)?.facts ?? new Map()]),
  }
}
