/** Tells reads from a device and from the page cache apart, where the operating system counts the former. */
import { statfsSync } from 'node:fs'

/** Linux counts no blocks for some other file systems, such as those of FUSE. The numbers are from statfs(2). */
const counted = {
  ext4: 0xef53,
  xfs: 0x5846_5342,
  btrfs: 0x9123_683e,
  tmpfs: 0x0102_1994,
  overlay: 0x794c_7630,
}

/** A sandbox or a small kernel counts nothing. That shows in the writes, which every node makes. */
function blocksRead(): number | undefined {
  const { fsRead, fsWrite } = process.resourceUsage()
  return fsWrite > 0 ? fsRead : undefined
}

/** @returns undefined if reads from this directory are not counted */
export function blockCounter(directory: string): typeof blocksRead | undefined {
  if (process.platform !== 'linux' || 'Deno' in globalThis) return undefined
  try {
    const isCounted = Object.values(counted).includes(statfsSync(directory).type)
    return isCounted ? blocksRead : undefined
  } catch {
    // The next use of the directory reports its failure.
    return undefined
  }
}
