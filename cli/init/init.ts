/** `samsa init`: writes a directory for each machine of a cluster. Each run adds the files that are missing. */
import { X509Certificate } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { printable } from '../../util/printable.ts'
import { UserError } from '../../util/user-error.ts'
import { changesIn, type FileChanges } from './changes.ts'
import { adminProperties, isInClear, prometheusTargets } from './configs.ts'
import { type Edits, editNotes, editsIn } from './edits.ts'
import { addMachineFiles } from './machine-files.ts'
import {
  accountFileOf,
  addNatsFiles,
  INSTALL_ACCOUNT,
  type InitNatsOptions,
  natsOfFiles,
  natsOfOptions,
} from './nats.ts'
import { removeHosts, renameHost, replaceAdminPassword, trustNatsCa } from './rewrites.ts'
import {
  type Machine,
  newPassword,
  newSite,
  readSite,
  type Site,
  siteText,
  withMachines,
  withNewName,
  withoutMachines,
} from './site.ts'

type Options = InitNatsOptions & {
  out: string
  add?: boolean
  remove?: boolean
  rename?: boolean
  renew?: boolean
  upgrade?: boolean
  newAdminPassword?: boolean
  days?: number
  json?: boolean
}

const SITE_FILE = 'cluster.json'

function siteBefore(options: Options): Site | undefined {
  const path = join(options.out, SITE_FILE)
  if (!existsSync(path)) return undefined
  const site = readSite(path)
  return { ...site, nats: natsOfFiles(site, changesIn(options.out), options) }
}

function firstSite(hosts: string[], options: Options): Site {
  const { out, add, remove, rename, renew, upgrade, newAdminPassword } = options
  if (add || remove || rename || renew || upgrade || newAdminPassword)
    throw new UserError(
      `${out} has no ${SITE_FILE}; name the cluster's directory with --out${existsSync(SITE_FILE) ? ', here as --out .' : ''}`,
    )
  if (existsSync(out) && readdirSync(out).length > 0)
    throw new UserError(`${out} is not empty, and has no ${SITE_FILE}; choose another --out`)
  return { ...newSite(hosts, Date.now()), nats: natsOfOptions(options) }
}

function siteAfter(before: Site, hosts: string[], options: Options): Site {
  const { out, add, remove, rename, renew, days } = options
  if ((add || remove) && hosts.length === 0) throw new UserError('name the machine')
  if (days !== undefined && !renew && !add && !rename)
    throw new UserError('--days: the certificates exist; add --renew')
  if (remove) return withoutMachines(before, hosts)
  if (add || rename) {
    const site = add ? withMachines(before, hosts) : withNewName(before, hosts)
    const left = hosts
      .slice(add ? 0 : 1)
      .map((host) => join(out, host))
      .find(existsSync)
    if (left === undefined) return site
    throw new UserError(`${left} is the directory of a removed machine; delete it first`)
  }
  const known = before.machines.map(({ host }) => host).join(' ')
  if (hosts.length > 0 && hosts.join(' ') !== known) {
    if (renew) throw new UserError('--renew applies to all machines; name none')
    throw new UserError(
      `${out} has the cluster of ${known}; name only new machines, with --add, or choose another --out. To correct a name before anything is installed, delete the directory`,
    )
  }
  if (!options.newAdminPassword) return before
  return { ...before, passwords: { ...before.passwords, admin: newPassword() } }
}

function changedFiles(site: Site, hosts: string[], options: Options, edits?: Edits): FileChanges {
  const { out, renew = false, upgrade = false, days = 365 } = options
  const [from, to] = options.rename ? hosts : []
  const renamed = from && to ? { from, to } : undefined
  const files = changesIn(out, renamed)
  // The secrets come first, so that the next run can complete one that was killed.
  files.replace(SITE_FILE, siteText(site))
  files.create('.gitignore', '*\n')
  files.create('ca.pem', site.authority.certificate)
  files.create('admin.properties', adminProperties(site))
  files.create('console-password', site.passwords.console)
  files.replace('targets.json', prometheusTargets(site))
  for (const machine of site.machines) {
    const isRenewed = renew || machine.host === to
    addMachineFiles(site, machine, files, { isRenewed, isUpgraded: upgrade, days, edits })
  }
  if (renamed) renameHost(site, files, renamed)
  if (options.remove) removeHosts(site, files, hosts)
  if (options.newAdminPassword) replaceAdminPassword(site, files)
  if (options.natsCa !== undefined) trustNatsCa(site, files)
  addNatsFiles(site, files)
  return files
}

function expiryOf(files: FileChanges, { host }: Machine): string {
  const name = `${host}/node.pem`
  try {
    return new Date(new X509Certificate(files.read(name) ?? '').validTo).toISOString().slice(0, 10)
  } catch {
    throw new UserError(`${files.pathOf(name)} is damaged; delete it to get a new one`)
  }
}

function notesOn(site: Site, isNew: boolean): string[] {
  const { nats } = site
  return [
    isNew &&
      isInClear(site) &&
      'warning: with nats://, credentials and records may travel in the clear; tls:// demands TLS',
    isNew &&
      nats?.servers.length === 1 &&
      'warning: the cluster is unavailable while its only NATS server is down; name several, separated by commas',
    nats?.isByHand &&
      "nats.servers names none of the machines, so these files are for your site's own NATS. If those are Samsa's servers, write their names as they are listed below, and run samsa init again.",
  ].filter((note) => typeof note === 'string')
}

function stepsAtNats({ nats }: Site, out: string, written: string[]): string[] {
  const file = nats && join(out, accountFileOf(nats))
  if (file === undefined || !written.includes(file)) return []
  if (nats?.hasCreds)
    return [
      `First let the administrator of NATS run ${file}, and put each nats.creds into its machine's directory.`,
    ]
  return [
    `First let the administrator of NATS include ${file} in the accounts of each server. If they have no accounts yet, see docs/operate/own-nats.md.`,
    "The file has passwords. Keep its mode, and make the server's user its owner. For the user nats and a configuration in /etc/nats:",
    `  ${INSTALL_ACCOUNT}`,
  ]
}

/** Running machines must be updated before a new machine starts, so they come first. */
function stepsOnMachines(site: Site, before: Site | undefined, options: Options): string[] {
  const { out } = options
  const steps = site.machines.map(({ host, directoryId }, at) => {
    const isNew = at >= (before?.machines.length ?? 0)
    const how = directoryId === undefined ? ' --join' : ' --new-cluster'
    return `  on ${host}: sh ${host}/install.sh${isNew ? how : ''}`
  })
  const first = site.machines[0]?.host
  if (options.newAdminPassword)
    steps.unshift(
      `  on ${first}: samsa users set admin --command-config /etc/samsa/admin.properties < ${first}/admin-password`,
    )
  if (before !== undefined && !options.add)
    steps.push(
      'A machine that is not installed yet needs an option; sh install.sh --help lists them.',
    )
  if (options.upgrade)
    steps.push('New units apply once you restart the services, on one machine after the other.')
  const removed = before?.machines.filter(({ nodeId }) =>
    site.machines.every((each) => each.nodeId !== nodeId),
  )
  return [
    ...(removed ?? []).flatMap(({ host, nodeId }) => [
      `${host} is removed from these files. Unless you have done so, take it out of the cluster first:`,
      `  samsa nodes drain ${nodeId}, and the steps that it prints`,
      `  on ${host}: systemctl disable --now samsa${site.nats ? '' : ' samsa-nats'}`,
      `  here: delete ${join(out, host)}, which has its key`,
    ]),
    ...(options.rename
      ? [
          'If all machines were lost, go on with the runbook "Restoring on new machines". Otherwise:',
        ]
      : []),
    `Copy each machine's directory from ${out} to it, and run as root, in this order:`,
    ...steps,
    'Then, on any of them: samsa nodes --command-config /etc/samsa/admin.properties',
    `Keep ${out} in a safe place. It has all secrets, and --add and --renew need it.`,
  ]
}

/** @throws UserError, before any file has changed */
export function init(named: string[], options: Options): void {
  const { out } = options
  const hosts = named.map((host) => host.toLowerCase())
  const before = siteBefore(options)
  const site = before ? siteAfter(before, hosts, options) : firstSite(hosts, options)
  const lacksFile = ({ host }: Machine) => !existsSync(join(out, host, 'node.properties'))
  const edits =
    before && (options.add || before.machines.some(lacksFile)) ? editsIn(out, before) : undefined
  const files = changedFiles(site, hosts, options, edits)
  const machines = site.machines.map((machine) => ({
    host: machine.host,
    nodeId: machine.nodeId,
    certificateExpires: expiryOf(files, machine),
  }))
  const notes = [...(edits ? editNotes(edits) : []), ...notesOn(site, before === undefined)]
  const written = files.write()

  for (const note of notes) console.error(printable(note))
  const backups = written.filter((path) => path.endsWith('.service~'))
  if (backups.length > 0)
    console.error(
      'The new units keep your log directories. If you had other edits, copy them from the files *.service~.',
    )
  const steps = [...stepsAtNats(site, out, written), ...stepsOnMachines(site, before, options)]
  const lines = [
    `cluster ${site.clusterId}`,
    ...machines.map(
      ({ host, nodeId, certificateExpires }) =>
        `  node ${nodeId} on ${host}, with a certificate until ${certificateExpires}`,
    ),
    ...(written.length === 0 ? ['No file has changed.'] : steps),
  ]
  const json = { clusterId: site.clusterId, machines, written }
  console.log(options.json ? JSON.stringify(json) : lines.map(printable).join('\n'))
}
