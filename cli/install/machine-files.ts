/** The directory of one machine, which `samsa init` writes and `samsa install` reads. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { readText } from '../../runtime/config/file-text.ts'
import { nodeConfigOf } from '../../runtime/config/node-file.ts'
import { readProperties } from '../../runtime/config/properties.ts'
import { UserError } from '../../util/user-error.ts'

export const MACHINE_FILE = 'machine.json'
export const ETC = '/etc/samsa'

const machineShape = v.object({
  clusterId: v.string(),
  nodeId: v.number(),
  host: v.string(),
  /** All machines of the cluster, this one too. */
  hosts: v.array(v.string()),
  /** As for `--initial-controllers`. Only the first voters have it. */
  voters: v.optional(v.string()),
  /** False if the node uses the site's own NATS servers. */
  hasNatsServer: v.boolean(),
})

export type MachineFile = v.InferOutput<typeof machineShape>
export type MachineFiles = ReturnType<typeof readMachineFiles>

const COPY_AGAIN =
  "run samsa init without hosts in the cluster's directory, and copy this one again"

function readMachine(file: string): MachineFile {
  if (!existsSync(file))
    throw new UserError(`${file} is missing; name the directory of one machine`)
  const text = readText(file)
  try {
    return v.parse(machineShape, JSON.parse(text))
  } catch {
    throw new UserError(`${file} is damaged; ${COPY_AGAIN}`)
  }
}

export function readMachineFiles(path: string) {
  const machine = readMachine(join(path, MACHINE_FILE))
  const units = machine.hasNatsServer ? ['samsa-nats', 'samsa'] : ['samsa']
  const ofServices = new Set(['node.pem', 'ca.pem', 'node.properties'])
  if (machine.hasNatsServer) ofServices.add('nats.conf')
  for (const name of [...ofServices, 'admin.properties', ...units.map((unit) => `${unit}.service`)])
    if (!existsSync(join(path, name)))
      throw new UserError(`${join(path, name)} is missing; ${COPY_AGAIN}`)

  /** The checks read the new files where they are, so that a mistake installs nothing. */
  const beforeInstalling = (text: string) =>
    text.replace(/\/etc\/samsa\/(\w[\w.-]*)(?![\w./-])/g, (installed, name: string) => {
      if (!existsSync(join(path, name))) return installed
      ofServices.add(name)
      return join(path, name)
    })
  const file = join(path, 'node.properties')
  const moved = [...readProperties(file)]
    .filter(([, value]) => beforeInstalling(value) !== value)
    .map(([name, value]) => [name, beforeInstalling(value)])
  const node = nodeConfigOf(file, Object.fromEntries(moved))
  if (node.nodeId !== machine.nodeId)
    throw new UserError(`node.properties is that of another machine; delete it, ${COPY_AGAIN}`)
  return { ...machine, path, node, units, ofServices, beforeInstalling }
}
