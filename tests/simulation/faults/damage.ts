/**
 * Damages a disk while its node is down: a bit flips, a misdirected write leaves an older batch in
 * its place, a write never happens, or a file is missing or empty.
 *
 * In the log of a partition, only batches after the recovery point are damaged, where the CRC or
 * the order of offsets shows it. A start does not read earlier batches, as in Kafka. Files without
 * a checksum of their own are lost as a whole, since a flipped digit in Kafka's text formats is
 * just another number.
 */
import { RECOVERY_POINTS } from '../../../runtime/storage/files/checkpoints.ts'
import { type SeededRandom, seededRandom } from '../../support/random.ts'
import type { Checker } from '../checkers/checker.ts'
import type { Entry } from '../checkers/log-entries.ts'
import { METADATA } from '../checkers/quorum.ts'
import type { SimNode } from '../world/cluster.ts'

export type Damage = {
  of: 'batch' | 'metadata' | 'snapshot' | 'producers' | 'index'
  /** Applies only to logs. In other files, a bit flips. */
  how: 'flip' | 'misdirected' | 'unwritten'
  seed: number
}

const crcAt = 17
/** The paths of the indexes and snapshots in which a bit has flipped. */
const flipped = new WeakMap<SimNode, string[]>()

export type Done = {
  told: object
  /** The original content of a file without which the node may refuse to start. */
  lost?: Lost
}

/** @returns undefined if this disk has nothing of that kind */
export function damageDisk(
  node: SimNode,
  checker: Checker,
  { of, how, seed }: Damage,
): Done | undefined {
  const random = seededRandom(seed)
  if (of === 'batch' || of === 'metadata') {
    return damageBatch(
      node,
      of === 'metadata' ? metadata(node, checker) : unsure(node, checker),
      how,
      random,
    )
  }
  const files = {
    snapshot: /[1-9]\d*-\d{10}\.checkpoint$/,
    producers: /\.snapshot$/,
    index: /index$/,
  }[of]
  const found = [...node.disk.files()].filter((path) => files.test(path) && sizeOf(node, path) > 0)
  if (found.length === 0) return undefined
  const path = random.pick(found.sort())
  const position = random.below(sizeOf(node, path))
  const bytes = Buffer.from(node.disk.file(path)!.data)
  node.disk.flip(path, position, random.below(8))
  flipped.set(node, [...(flipped.get(node) ?? []), path])
  return { told: { path, position }, lost: { path, bytes } }
}

/** A flipped bit changes no size and no time, so a closed log finds it only at its next use. */
export function useDamagedLogs(node: SimNode): void {
  for (const path of flipped.get(node) ?? []) {
    const [, topic, partition] = /([^/]+)-(\d+)\/[^/]+$/.exec(path) ?? []
    if (topic === undefined) continue
    const log = node.parts?.broker?.host.replicas.peekByName({
      topic,
      partition: Number(partition),
    })?.log
    if (log?.isOpen() === false) log.producers()
  }
}

const sizeOf = ({ disk }: SimNode, path: string) => disk.file(path)!.data.length

type Candidate = { log: string; entry: Entry; before: Entry | undefined }

function damageBatch(
  { disk }: SimNode,
  found: readonly Candidate[],
  how: Damage['how'],
  random: SeededRandom,
): Done | undefined {
  if (found.length === 0) return undefined
  const { log, entry, before } = random.pick(found)
  const { file, position, size } = entry
  if (how === 'misdirected' && before !== undefined) {
    const { data } = disk.file(before.file)!
    const bytes = Buffer.from(data.subarray(before.position, before.position + before.size))
    disk.overwrite(file, position, bytes.subarray(0, size))
    return { told: { log, entry, how, before } }
  }
  if (how === 'unwritten') {
    disk.overwrite(file, position, Buffer.alloc(size))
    return { told: { log, entry, how } }
  }
  disk.flip(file, position + crcAt + random.below(size - crcAt), random.below(8))
  return { told: { log, entry } }
}

const candidates = (log: string, entries: readonly Entry[]): Candidate[] =>
  entries.map((entry, at) => ({ log, entry, before: entries[at - 1] }))

/** Any batch of the quorum's log may be damaged, since each start reads the whole log. */
function metadata({ id }: SimNode, { logs }: Checker): Candidate[] {
  return candidates(METADATA, logs.view(id, METADATA)?.entries ?? [])
}

function unsure({ id, disk, directories }: SimNode, { logs }: Checker): Candidate[] {
  const points = new Map(
    directories.flatMap(({ path }) =>
      recoveryPoints(path, disk.file(`${path}/${RECOVERY_POINTS}`)?.data),
    ),
  )
  return [...logs.views()]
    .filter(({ nodeId, name }) => nodeId === id && name !== METADATA)
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name, folder, entries }) =>
      candidates(name, entries).filter(
        ({ entry }) => entry.journaled === undefined && entry.base >= (points.get(folder) ?? 0),
      ),
    )
}

/**
 * Reads lines with topic, partition and offset, which follow a version and a count. @returns the
 * offsets by directory
 */
function recoveryPoints(path: string, content: Buffer | undefined): [string, number][] {
  const lines = content?.toString('utf8').trim().split('\n').slice(2) ?? []
  return lines.map((line) => {
    const [topic, partition, offset] = line.split(' ')
    return [`${path}/${topic}-${partition}`, Number(offset)]
  })
}

export type Lost = { path: string; bytes: Buffer }

/** Deletes or empties one of the small files. @returns its original content */
export function loseFile(
  { disk }: SimNode,
  { how, seed, lastOf }: { how: 'missing' | 'empty'; seed: number; lastOf?: string },
): Lost | undefined {
  const small = [...disk.files()].filter((path) => !/\.(log|deleted|lock)$/.test(path)).sort()
  const among = lastOf === undefined ? small : small.filter((path) => path.match(lastOf)).slice(-1)
  if (among.length === 0) return undefined
  const path = seededRandom(seed).pick(among)
  const bytes = Buffer.from(disk.file(path)!.data)
  // The errors of a failing disk are meant for the node, not for this fault.
  const { check } = disk.faults
  disk.faults.check = () => {}
  if (how === 'missing') disk.unlink(path)
  else disk.writeFile(path, Buffer.alloc(0))
  disk.syncAll()
  disk.faults.check = check
  return { path, bytes }
}
