/** Measures what a running node holds. */
import { readdir, readlink } from 'node:fs/promises'
import { residentBytes, run } from '../../real/support/processes.ts'
import type { Machine } from './site.ts'

export type Sample = Awaited<ReturnType<typeof sampleOf>>

export async function sampleOf({ node, host }: Machine) {
  const program = node.program()!
  const folder = `/proc/${program.child.pid}/fd`
  const links = (await readdir(folder)).map((fd) => readlink(`${folder}/${fd}`).catch(() => []))
  const targets = (await Promise.all(links)).flat()
  const files = targets.filter(
    (path) => path.startsWith('/var/lib/samsa/') && !path.endsWith('(deleted)'),
  )
  const clients = await run('ss', ['-tnH', 'state', 'established', 'dst', `${host.address}:9092`])
  return {
    megabytes: Math.round(residentBytes(program) / 1e6),
    descriptors: targets.length,
    files: new Set(files).size,
    clients: clients.length,
    // Segments and clients come and go, and would hide a slow leak.
    otherDescriptors: targets.length - new Set(files).size - clients.length,
  }
}
