import { machineCertificate } from '../../runtime/system/certificates.ts'
import { MACHINE_FILE, type MachineFile } from '../install/machine-files.ts'
import type { FileChanges } from './changes.ts'
import { adminProperties, firstUser, natsServerOn, nodeProperties } from './configs.ts'
import { type Edits, propertiesInFile, splitWords, withEdits } from './edits.ts'
import type { Machine, Site } from './site.ts'
import { NATS_UNIT, nodeUnit } from './units.ts'

/** The units never format: with their first directory ids, empty disks could found another cluster. */
const INSTALL_SCRIPT = `#!/bin/sh
# Installs this directory on its machine. Run it there as root; --help lists the options.
if grep -q "$(printf '\\r')" "$0"; then echo 'install.sh: the files have line ends of Windows; run dos2unix on all of them' >&2; exit 1; fi # This comment takes the CR.
PATH=$PATH:/usr/local/bin
case $(samsa --version) in
  '' | 0.[0-6].*) echo 'install.sh: first install Samsa 0.7 or later on this machine' >&2; exit 1 ;;
esac
exec samsa install "$(dirname "$0")" "$@"
`

function machineFile(site: Site, { nodeId, host, directoryId }: Machine): MachineFile {
  const first = site.machines.filter((each) => each.directoryId !== undefined)
  const voters = first.map((each) => `${each.nodeId}@${each.host}:9093:${each.directoryId}`)
  // Once an initial voter is removed, the others must not form a smaller quorum.
  const mayFound = ['1,2,3', '1,2,3,4,5'].includes(first.map((each) => each.nodeId).join())
  return {
    clusterId: site.clusterId,
    nodeId,
    host,
    hosts: site.machines.map((each) => each.host),
    voters: mayFound ? directoryId && voters.join() : undefined,
    hasNatsServer: site.nats === undefined,
  }
}

/** Operators name further log directories in these lines. */
const DIRECTORY_LINES = /^(RequiresMountsFor|ExecStartPre)=.*/gm

function upgrade(files: FileChanges, name: string, text: string): void {
  const old = files.read(name) ?? text
  const edited = old.match(DIRECTORY_LINES) ?? []
  const upgraded = text.replace(
    DIRECTORY_LINES,
    (line, key) => edited.filter((each) => each.startsWith(key)).join('\n') || line,
  )
  if (upgraded !== old) files.replace(`${name}~`, old)
  files.replace(name, upgraded)
}

/** Reads the nodes' files, because the operator may have chosen other servers. */
const preferredNatsServers = (site: Site, files: FileChanges): string[] =>
  site.machines.flatMap((machine) => {
    const values = propertiesInFile(files, `${machine.host}/node.properties`)
    return splitWords(values.get('nats.servers'))[0] ?? natsServerOn(site, machine) ?? []
  })

type Wanted = { isRenewed: boolean; isUpgraded: boolean; days: number; edits: Edits | undefined }

export function addMachineFiles(
  site: Site,
  machine: Machine,
  files: FileChanges,
  wanted: Wanted,
): void {
  const { host, key } = machine
  const { days, edits } = wanted
  const certificate = machineCertificate(site.authority, { host, key, days, nowMs: Date.now() })
  // A file with another key is the operator's own, and may be the only copy of that key.
  const hasOwnKey = (old: string) =>
    old.replaceAll('\r', '').includes(key.replaceAll('\r', '').trim())
  if (wanted.isRenewed) files.replaceOwn(`${host}/node.pem`, key + certificate, hasOwnKey)
  else files.create(`${host}/node.pem`, key + certificate)
  files.create(`${host}/ca.pem`, site.authority.certificate)
  const properties = nodeProperties(site, machine, site.nats && preferredNatsServers(site, files))
  files.create(`${host}/node.properties`, edits ? withEdits(properties, edits) : properties)
  // The operator may have changed the password there.
  files.create(`${host}/admin.properties`, files.read('admin.properties') ?? adminProperties(site))
  if (machine.directoryId !== undefined) files.create(`${host}/first-user`, firstUser(site))
  files.replace(
    `${host}/${MACHINE_FILE}`,
    `${JSON.stringify(machineFile(site, machine), null, 2)}\n`,
  )

  const hasServer = site.nats === undefined
  const ofServices = {
    'install.sh': INSTALL_SCRIPT,
    'samsa.service': nodeUnit(hasServer),
    ...(hasServer && { 'samsa-nats.service': NATS_UNIT }),
  }
  for (const [name, text] of Object.entries(ofServices)) {
    if (wanted.isUpgraded) upgrade(files, `${host}/${name}`, text)
    else files.create(`${host}/${name}`, text)
  }
}
