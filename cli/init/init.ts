/** `samsa init`: writes a folder for each machine of a cluster. Each run adds the files that are missing. */
import { X509Certificate } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { nodeConfig } from '../../runtime/config/config.ts'
import { readText } from '../../runtime/config/file-text.ts'
import { readPropertyLines, valuesOf } from '../../runtime/config/properties.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import { printable } from '../../runtime/system/printable.ts'
import { UserError } from '../../runtime/system/user-error.ts'
import { machineCertificate } from '../../testkit/security/certificate.ts'
import { textOf, writeSecret } from '../nats-config/command.ts'
import { serverConfigs } from '../nats-config/servers.ts'
import { blockText } from '../nats-config/syntax.ts'
import { adminProperties, nodeProperties, prometheusTargets } from './configs.ts'
import { type Edits, editNotes, editsIn, withEdits } from './edits.ts'
import { firstUser, installScript } from './services.ts'
import {
  type Machine,
  newSite,
  readSite,
  type Site,
  withMachines,
  withoutMachines,
} from './site.ts'
import { NATS_UNIT, nodeUnit } from './units.ts'

type Options = {
  out: string
  add?: boolean
  remove?: boolean
  renew?: boolean
  days?: number
  json?: boolean
}

const SITE_FILE = 'cluster.json'
const NATS_HEADING = '# samsa init replaces this file. It contains passwords.\n'

function siteAfter(before: Site | undefined, hosts: string[], options: Options): Site {
  const { out, add, remove, renew, days } = options
  if (before === undefined) {
    if (add || remove || renew)
      throw new UserError(`${out} has no ${SITE_FILE}; name the cluster's folder with --out`)
    if (existsSync(out) && readdirSync(out).length > 0)
      throw new UserError(`${out} is not empty, and has no ${SITE_FILE}; choose another --out`)
    return newSite(hosts, Date.now())
  }
  if ((add || remove) && hosts.length === 0) throw new UserError('name the machine')
  if (days !== undefined && !renew && !add)
    throw new UserError('--days: the certificates exist; add --renew')
  if (remove) return withoutMachines(before, hosts)
  if (add) {
    const site = withMachines(before, hosts)
    const left = hosts.map((host) => join(out, host)).find(existsSync)
    if (left === undefined) return site
    throw new UserError(`${left} is the folder of a removed machine; delete it first`)
  }
  const known = before.machines.map(({ host }) => host).join(' ')
  if (hosts.length > 0 && hosts.join(' ') !== known) {
    if (renew) throw new UserError('--renew applies to all machines; name none')
    throw new UserError(
      `${out} has the cluster of ${known}; name only new machines, with --add, or choose another --out. To correct a name before anything is installed, delete the folder`,
    )
  }
  return before
}

/** The rest of the file may name stores and variables that exist only on the node's machine. */
function natsPartOf(file: string, { machines }: Site): NodeConfig {
  const all = [...valuesOf(readPropertyLines(file).properties)]
  const own = new Map(all.filter(([name]) => name === 'node.id' || name.startsWith('nats.')))
  for (const [name, value] of own) {
    if (/\$\{/.test(value))
      throw new UserError(
        `${file}: nats.conf needs the value of ${name}; write it there, and run samsa init again without hosts`,
      )
  }
  const isOfMachine = (url: string) => machines.some(({ host }) => url.includes(`//${host}:`))
  const node = nodeConfig(own.set('process.roles', 'broker'))
  return { ...node, nats: { ...node.nats, servers: node.nats.servers.filter(isOfMachine) } }
}

/** @returns the paths of the files that have changed */
function writeFiles(
  site: Site,
  { out, renew, days = 365 }: Options,
  edits: Edits | undefined,
): string[] {
  const written: string[] = []
  function replace(name: string, text: string): void {
    const path = join(out, name)
    if (textOf(path) === text) return
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    writeSecret(path, text)
    written.push(path)
  }
  function create(name: string, text: string): void {
    if (!existsSync(join(out, name))) replace(name, text)
  }

  // The secrets come first, so that the next run can complete an interrupted one.
  replace(SITE_FILE, `${JSON.stringify(site, null, 2)}\n`)
  create('.gitignore', '*\n')
  create('ca.pem', site.authority.certificate)
  create('admin.properties', adminProperties(site))
  create('console-password', site.passwords.console)
  replace('targets.json', prometheusTargets(site))
  for (const machine of site.machines) {
    const { host, key } = machine
    const certificate = machineCertificate(site.authority, { host, key, days, nowMs: Date.now() })
    const writeCertificate = renew ? replace : create
    writeCertificate(`${host}/node.pem`, key + certificate)
    create(`${host}/ca.pem`, site.authority.certificate)
    const properties = nodeProperties(site, machine)
    create(`${host}/node.properties`, edits ? withEdits(properties, edits) : properties)
    create(`${host}/admin.properties`, adminProperties(site))
    create(`${host}/samsa.service`, nodeUnit(true))
    create(`${host}/samsa-nats.service`, NATS_UNIT)
    if (machine.directoryId !== undefined) create(`${host}/first-user`, firstUser(site))
    create(`${host}/install.sh`, installScript(site, machine))
  }
  const nodes = site.machines.map(({ host }) =>
    natsPartOf(join(out, host, 'node.properties'), site),
  )
  const { clusterId, passwords } = site
  for (const server of serverConfigs(nodes, { clusterId, routePassword: passwords.route }))
    replace(`${server.host}/nats.conf`, NATS_HEADING + blockText(server.config))
  return written
}

function expiryOf(out: string, { host }: Machine): string {
  const { validTo } = new X509Certificate(readText(join(out, host, 'node.pem')))
  return new Date(validTo).toISOString().slice(0, 10)
}

/** Machines that run must learn of a new one before it starts, so they come first. */
function nextSteps(site: Site, before: Site | undefined, { out }: Options): string[] {
  const steps = site.machines.map(({ host, directoryId }, at) => {
    const isNew = at >= (before?.machines.length ?? 0)
    const how = directoryId === undefined ? ' --join' : ' --new-cluster'
    return `  on ${host}: sh ${host}/install.sh${isNew ? how : ''}`
  })
  const removed = before?.machines.filter(({ nodeId }) =>
    site.machines.every((each) => each.nodeId !== nodeId),
  )
  return [
    ...(removed ?? []).flatMap(({ host, nodeId }) => [
      `${host} is removed from these files. Unless you have done so, take it out of the cluster first:`,
      `  samsa nodes drain ${nodeId}, and the steps that it prints`,
      `  on ${host}: systemctl disable --now samsa samsa-nats`,
      `  here: delete ${join(out, host)}, which has its key`,
    ]),
    `Copy each machine's folder from ${out} to it, and run as root, in this order:`,
    ...steps,
    'Then, on any of them: samsa nodes --command-config /etc/samsa/admin.properties',
    `Keep ${out} in a safe place. It has all secrets, and --add and --renew need it.`,
  ]
}

/** @throws UserError */
export function init(hosts: string[], options: Options): void {
  const path = join(options.out, SITE_FILE)
  const before = existsSync(path) ? readSite(path) : undefined
  const named = hosts.map((host) => host.toLowerCase())
  const site = siteAfter(before, named, options)
  const lacksFile = site.machines.some(
    ({ host }) => !existsSync(join(options.out, host, 'node.properties')),
  )
  const edits = before && lacksFile ? editsIn(options.out, before) : undefined
  const written = writeFiles(site, options, edits)
  for (const note of edits ? editNotes(edits) : []) console.error(printable(note))
  const machines = site.machines.map((machine) => ({
    host: machine.host,
    nodeId: machine.nodeId,
    certificateExpires: expiryOf(options.out, machine),
  }))
  const lines = [
    `cluster ${site.clusterId}`,
    ...machines.map(
      ({ host, nodeId, certificateExpires }) =>
        `  node ${nodeId} on ${host}, with a certificate until ${certificateExpires}`,
    ),
    ...(written.length === 0 ? ['No file has changed.'] : nextSteps(site, before, options)),
  ]
  const json = { clusterId: site.clusterId, machines, written }
  console.log(options.json ? JSON.stringify(json) : lines.map(printable).join('\n'))
}
