/**
 * Folders of clusters that keep no data. They are removed when the cluster closes, at the latest
 * when the process exits. A killed process leaves its folders behind, and the next process that
 * starts a cluster removes them.
 */
import { mkdtempSync, readdir, readFileSync, rm, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { isKnown, pidNamespace } from './processes.ts'

const PREFIX = 'samsa-'
/** Loading `node:fs/promises` would take longer than all that is done here. */
const readFolder = promisify(readdir)
const removeFolder = promisify(rm)
const OWNER_FILE = 'owner.json'

type Owner = { pid: number; machine: string }

export type TemporaryFolder = { path: string; remove(): void }

const open = new Map<string, () => void>()
let isFirst = true

/** @param beforeExit synchronously ends everything that still uses the folder */
export function temporaryFolder(beforeExit: () => void): TemporaryFolder {
  if (isFirst) {
    isFirst = false
    process.on('exit', removeAll)
    void removeAbandoned()
  }
  const path = mkdtempSync(join(tmpdir(), PREFIX))
  writeFileSync(join(path, OWNER_FILE), JSON.stringify(self()))
  open.set(path, beforeExit)
  return {
    path,
    remove() {
      rmSync(path, { recursive: true, force: true })
      open.delete(path)
    },
  }
}

function removeAll(): void {
  for (const [path, end] of open) {
    try {
      end()
      rmSync(path, { recursive: true, force: true })
    } catch {
      // The next process that starts a cluster tries again.
    }
  }
}

async function removeAbandoned(): Promise<void> {
  const names = await readFolder(tmpdir()).catch(() => [])
  for (const name of names.filter((each) => each.startsWith(PREFIX))) {
    const path = join(tmpdir(), name)
    if (isAbandoned(path))
      await removeFolder(path, { recursive: true, force: true }).catch(() => {})
  }
}

/**
 * True only if the owner is known to be dead. A folder without an owner may have just been created.
 */
function isAbandoned(path: string): boolean {
  try {
    const { pid, machine } = JSON.parse(readFileSync(join(path, OWNER_FILE), 'utf8')) as Owner
    return machine === self().machine && !isKnown(pid)
  } catch {
    return false
  }
}

/** Containers may share a folder, but each has its own process ids. */
function self(): Owner {
  const namespace = pidNamespace()
  const machine = namespace === undefined ? hostname() : `${hostname()} ${namespace}`
  return { pid: process.pid, machine }
}
