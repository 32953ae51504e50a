/** Copies the operator's edits to a new machine. With a shorter retention, it would delete records. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { propertiesOf, readPropertyLines, valuesOf } from '../../runtime/config/properties.ts'
import type { FileChanges } from './changes.ts'
import { nodeProperties } from './configs.ts'
import type { Site } from './site.ts'

/** The values as they are written, by name; undefined for a line that was deleted. */
type Lines = Map<string, string | undefined>

export type Edits = {
  shared: Lines
  /** The names of the edits on which the machines differ. */
  differing: string[]
}

/** These change when machines are added or removed, so they are not edits. */
const ADDRESS_LISTS = ['nats.servers', 'controller.quorum.bootstrap.servers']

/** If the machines share one of these, a file was copied by mistake. */
const OF_ONE_MACHINE = [
  'node.id',
  'advertised.listeners',
  'nats.user',
  'nats.password',
  'console.allowed.hosts',
]

const linesOf = (properties: { name: string; written: string }[]): Lines =>
  new Map(properties.map(({ name, written }) => [name, written]))

/** A missing file has no values. */
export const propertiesInFile = (files: FileChanges, name: string): Map<string, string> =>
  valuesOf(propertiesOf(files.read(name) ?? '', files.pathOf(name)))

export const splitWords = (value = ''): string[] => value.split(/[\s,]+/).filter(Boolean)

export function editsIn(out: string, site: Site): Edits {
  const edited = new Set<string>()
  const files = site.machines.flatMap((machine) => {
    const path = join(out, machine.host, 'node.properties')
    if (!existsSync(path)) return []
    const now = linesOf(readPropertyLines(path))
    const first = linesOf(propertiesOf(nodeProperties(site, machine), path))
    for (const name of [...now.keys(), ...first.keys()])
      if (now.get(name) !== first.get(name) && !ADDRESS_LISTS.includes(name)) edited.add(name)
    return [now]
  })
  const edits: Edits = { shared: new Map(), differing: [] }
  for (const name of edited) {
    const value = files[0]?.get(name)
    const isShared = files.every((lines) => lines.get(name)?.trim() === value?.trim())
    if (isShared && !OF_ONE_MACHINE.includes(name)) edits.shared.set(name, value)
    else edits.differing.push(name)
  }
  return edits
}

export function withEdits(text: string, { shared }: Edits): string {
  if (shared.size === 0) return text
  const kept = text.split('\n').filter((line) => !shared.has(line.replace(/=.*/, '')))
  const added = [...shared].flatMap(([name, value]) =>
    value === undefined ? [] : `${name}=${value}`,
  )
  return [...kept, '# As on the other machines.', ...added, ''].join('\n')
}

export function editNotes({ shared, differing }: Edits): string[] {
  return [
    shared.size > 0 &&
      `The new node.properties has your edits of ${[...shared.keys()].join(', ')}.`,
    differing.length > 0 &&
      `The other machines differ in ${differing.join(', ')}. Check that in the new node.properties first.`,
  ].filter((note) => note !== false)
}
