/** Finds out how many files and sockets this process may have open. */
import { readFileSync } from 'node:fs'

/** Read at once: when no more files can be opened, this file cannot be read either. */
let known = ask()

/**
 * @returns undefined if the system has no such file. Node knows the number, but only its reports
 * show it, and creating a report may wait for name servers.
 *
 * Node raises the soft limit to the hard limit when it starts.
 */
export function openFilesMax(): number | undefined {
  known = ask() ?? known
  return known
}

function ask(): number | undefined {
  try {
    const found = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))
    return found === null ? undefined : Number(found[1])
  } catch {
    return undefined
  }
}
