/** Changes the log directories of a stopped broker, as an operator may. */
import { extname } from 'node:path'
import {
  CLEANER_OFFSETS,
  LOG_LIST,
  RECOVERY_POINTS,
} from '../../../runtime/storage/files/checkpoints.ts'
import { CLEAN_MARKER } from '../../../runtime/storage/files/clean-shutdown-file.ts'
import { INDEX_CHECKSUMS } from '../../../runtime/storage/log/index-checksums.ts'
import { hasHoleFlag } from '../../../runtime/storage/log/summary.ts'
import type { SeededRandom } from '../../support/random.ts'
import { METADATA } from '../checkers/quorum.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import type { DiskCopy } from '../world/disk.ts'

export const fileChanges = [
  'deleteFile',
  'deleteFolder',
  'deleteFolders',
  /** `rm -r *-*`, which also matches the checkpoints. */
  'deleteNamesWithDash',
  'deleteFolderAndList',
  'deleteFolderAndLines',
  'deleteSegment',
  'shortenSegment',
  'emptyCheckpoint',
  'restoreFile',
  'restoreFolder',
  'restoreAll',
  'makeUnreadable',
] as const
export type FileChange = (typeof fileChanges)[number]

/** Copies of files and directories, by their paths. */
export type Backup = ReadonlyMap<string, DiskCopy>

export const parentOf = (path: string) => path.slice(0, path.lastIndexOf('/'))
const fileName = (path: string) => path.slice(path.lastIndexOf('/') + 1)
const isMetadata = (path: string) => path.includes(METADATA)
const isDir = (path: string) => /-\d+(\.\w+-future)?$/.test(path) && !isMetadata(path)
const isSegment = (path: string) => path.endsWith('.log')
const inside = ({ disk }: SimNode, path: string) => disk.names(path).map((at) => `${path}/${at}`)

/** The files and directories in the log directories. A controller must never forget its votes. */
const topOf = (node: SimNode): string[] =>
  node.directories
    .flatMap(({ path }) => inside(node, path))
    .filter((path) => !node.isController || !isMetadata(path))

const dirsOf = (node: SimNode) => topOf(node).filter(isDir)

/** `fileLost` covers the files of the metadata log, and the checksums that show a changed index. */
const filesOf = (node: SimNode): string[] =>
  [...topOf(node), ...dirsOf(node).flatMap((path) => inside(node, path))].filter(
    (path) => node.disk.file(path) !== undefined && fileName(path) !== INDEX_CHECKSUMS,
  )

/** Only the summary of a clean stop tells the loss of such a segment from retention. */
function isOldestOfSeveral(node: SimNode, path: string): boolean {
  const segments = inside(node, parentOf(path)).filter(isSegment)
  return segments.length > 1 && segments[0] === path
}

export const backUp = (node: SimNode): Backup =>
  new Map([...topOf(node), ...filesOf(node)].map((path) => [path, node.disk.copy(path)]))

/** @returns the paths that have changed. For `makeUnreadable`, the directory that the caller must let fail */
export function changeFiles(
  node: SimNode,
  change: FileChange,
  {
    backup,
    random,
    isOnlyChange,
  }: { backup: Backup; random: SeededRandom; isOnlyChange?: boolean },
): string[] {
  const { disk } = node
  const oneOf = (paths: string[]) => (paths.length === 0 ? [] : [random.pick(paths)])
  const each = (paths: string[], act: (path: string) => void) => {
    for (const path of paths) act(path)
    disk.syncAll()
    return paths
  }
  const remove = (paths: string[]) => each(paths, disk.wipe)
  const restore = (paths: string[]) => each(paths, (path) => disk.putBack(backup.get(path)!))
  // Choose the suffix first, because few of the files are a `.txnindex`.
  const oneFileOf = (paths: string[]) => {
    const [suffix] = oneOf([...new Set(paths.map((path) => extname(path)))])
    return oneOf(paths.filter((path) => extname(path) === suffix))
  }
  const mayTakeOldest = (path: string) =>
    isOnlyChange && hasMarkers(node, []) && hasSummary(node, parentOf(path))
  const deletable = () =>
    filesOf(node).filter((path) => !isOldestOfSeveral(node, path) || mayTakeOldest(path))
  const checkpoints = () => topOf(node).filter((path) => path.endsWith('-checkpoint'))
  switch (change) {
    case 'deleteFile':
      return remove(oneFileOf(deletable()))
    case 'deleteFolder':
      return remove(oneOf(dirsOf(node)))
    case 'deleteFolders':
      return remove(dirsOf(node))
    case 'deleteNamesWithDash':
      return remove(topOf(node).filter((path) => fileName(path).includes('-')))
    case 'deleteFolderAndList':
      return remove(oneOf(dirsOf(node)).flatMap((at) => [at, `${parentOf(at)}/${LOG_LIST}`]))
    case 'deleteFolderAndLines':
      return remove(oneOf(dirsOf(node))).flatMap((dir) => {
        const beside = checkpoints().filter(
          (path) => parentOf(path) === parentOf(dir) && path.endsWith('-offset-checkpoint'),
        )
        return [dir, ...each(beside, (path) => removeLine(node, path, dir))]
      })
    case 'deleteSegment':
      return remove(oneOf(deletable().filter(isSegment)))
    case 'shortenSegment':
      return each(oneOf(filesOf(node).filter(isSegment)), (path) => {
        const { data } = disk.file(path)!
        disk.writeFile(path, Buffer.from(data.subarray(0, random.below(data.length))))
      })
    case 'emptyCheckpoint':
      return each(oneOf(checkpoints()), (path) => disk.writeFile(path, Buffer.alloc(0)))
    case 'restoreFile':
      return restore(oneFileOf(filesOf(node).filter((path) => backup.has(path))))
    case 'restoreFolder':
      return restore(oneOf([...backup.keys()].filter(isDir)))
    case 'restoreAll': {
      const isTop = (path: string) => node.directories.some((at) => at.path === parentOf(path))
      return [...remove(topOf(node)), ...restore([...backup.keys()].filter(isTop))]
    }
    case 'makeUnreadable': {
      // Without the first directory the node only refuses to start, so the others are more likely.
      const paths = node.directories.map(({ path }) => path)
      return oneOf(paths.length > 1 && random.chance(0.9) ? paths.slice(1) : paths)
    }
  }
}

/** Moves the partitions' directories to the first log directory, and replaces the one that they have left. */
export function retireDisk(cluster: SimCluster, node: SimNode, directory: string): void {
  const isTaken = (name: string) =>
    cluster.ignoresCase && (node.disk.nameLike(node.directory, name) ?? name) !== name
  for (const path of inside(node, directory).filter(isDir)) {
    // Such a volume cannot hold `first-0` beside `First-0`, so the operator adds a number, as the manual says.
    let name = fileName(path)
    for (let count = 2; isTaken(name); count++) name = name.replace(/(\+\d+)?$/, `+${count}`)
    node.disk.putBack({ ...node.disk.copy(path), path: `${node.directory}/${name}` })
  }
  cluster.replaceDirectory(node, directory)
  node.disk.syncAll()
}

export const linesOf = ({ disk }: SimNode, path: string) =>
  disk.file(path)?.data.toString('utf8').split('\n').filter(Boolean) ?? []

const isLineOf = (dir: string) => (line: string) =>
  line.startsWith(`${fileName(dir).replace(/-(\d+)$/, ' $1')} `)

function removeLine(node: SimNode, path: string, dir: string): void {
  const [version, , ...lines] = linesOf(node, path)
  if (version === undefined) return
  const left = lines.filter((line) => !isLineOf(dir)(line))
  node.disk.writeFile(path, Buffer.from(`${[version, left.length, ...left].join('\n')}\n`))
}

/**
 * Whether the broker can tell from its own disk that it may have lost records: the markers of a clean
 * stop are as it left them, or the checkpoints still name each missing directory, or a log has a hole.
 */
export function isLossVisible(node: SimNode, changed: readonly string[]): boolean {
  if (hasMarkers(node, changed)) return true
  const isNamed = (dir: string) =>
    [LOG_LIST, RECOVERY_POINTS].every((name) =>
      linesOf(node, `${parentOf(dir)}/${name}`).some(isLineOf(dir)),
    )
  return changed.every((path) =>
    isDir(path) ? !node.disk.stat(path) && isNamed(path) : leavesHole(node, path),
  )
}

function hasMarkers(node: SimNode, changed: readonly string[]): boolean {
  const markers = node.directories.map(({ path }) => `${path}/${CLEAN_MARKER}`)
  return markers.every((path) => node.disk.file(path) && !changed.includes(path))
}

function hasSummary(node: SimNode, dir: string): boolean {
  const line = linesOf(node, `${parentOf(dir)}/${LOG_LIST}`).find(isLineOf(dir))
  return line?.includes(',') === true && !hasHoleFlag(line)
}

/** The directories that a broker advises to move away, if files in them have changed. */
export function foldersToMove(message: string, changed: readonly string[]): string[] {
  const named = /move (.*) out of the log directories/.exec(message)?.[1]?.split(' and ') ?? []
  return named.filter((dir) => changed.some((path) => `${path}/`.startsWith(`${dir}/`)))
}

/** Whether a later segment follows this one, which may be deleted. */
export const isRolled = (node: SimNode, segment: string): boolean =>
  node.disk.stat(parentOf(segment)) !== undefined &&
  inside(node, parentOf(segment)).some((at) => isSegment(at) && at > segment)

/** The segment lies between two others, and below the recovery point. */
function leavesHole(node: SimNode, path: string): boolean {
  const dir = parentOf(path)
  if (!isSegment(path) || !node.disk.stat(dir)) return false
  const segments = inside(node, dir).filter(isSegment)
  const next = segments.find((each) => each > path)
  if (next === undefined || segments[0]! >= path) return false
  const line = linesOf(node, `${parentOf(dir)}/${RECOVERY_POINTS}`).find(isLineOf(dir))
  return Number.parseInt(fileName(next), 10) < Number(line?.split(' ')[2] ?? 0)
}

/**
 * Whether a rolled segment of a compacted log has changed, and no summary from a clean stop shows it.
 * Compaction leaves such gaps, too.
 */
export function looksCompacted(node: SimNode, changed: readonly string[]): boolean {
  return changed.filter(isSegment).some((segment) => {
    const dir = parentOf(segment)
    const lineIn = (name: string) => linesOf(node, `${parentOf(dir)}/${name}`).find(isLineOf(dir))
    if (!isRolled(node, segment)) return false
    const isSummed =
      changed.length === 1 && hasMarkers(node, changed) && lineIn(LOG_LIST)?.includes(',')
    return (
      !isSummed &&
      (/\/(compacted|balances|_schemas)-/.test(dir) || lineIn(CLEANER_OFFSETS) !== undefined)
    )
  })
}
