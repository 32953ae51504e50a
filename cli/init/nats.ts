/** The NATS of a cluster: a server on each machine, or an account on the servers that the site has. */

import { X509Certificate } from 'node:crypto'
import { nodeConfig } from '../../runtime/config/config.ts'
import { readPem } from '../../runtime/config/pem.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import { parseAddress } from '../../transport/links/nats/address.ts'
import { natsPermissionsOf } from '../../transport/links/nats/subjects.ts'
import { PEM_CERTIFICATES } from '../../transport/tcp/der.ts'
import { errorMessage } from '../../util/error-message.ts'
import { UserError } from '../../util/user-error.ts'
import { serverConfigs } from '../nats-config/servers.ts'
import { blockText } from '../nats-config/syntax.ts'
import type { FileChanges } from './changes.ts'
import { natsUserOf } from './configs.ts'
import { propertiesInFile, splitWords } from './edits.ts'
import type { Machine, Site, SiteNats } from './site.ts'

export type InitNatsOptions = {
  nats?: string
  natsAccount?: string
  natsCa?: string
  natsCreds?: boolean
}

const HEADING = '# samsa init replaces this file. It contains passwords.\n'
const hasHeading = (text: string): boolean => text.includes('# samsa init replaces this file.')
const DEFAULT_ACCOUNT = 'samsa'

/** The file stays secret, so it must belong to the server's user. Debian calls that user nats. */
export const INSTALL_ACCOUNT = 'install -o nats -m 600 nats-account.conf /etc/nats/'

export const accountFileOf = ({ hasCreds }: SiteNats) =>
  hasCreds ? 'nats-account.sh' : 'nats-account.conf'

function serverOf(text: string): string {
  const address = parseAddress(text)
  if (typeof address === 'string') throw new UserError(`--nats: an address ${address}`)
  if (address.credentials)
    throw new UserError(
      '--nats: leave the credentials out, because each node gets a user of its own',
    )
  if (/^(nats|tls):\/\/[\w.:[\]-]+$/.test(address.shown)) return address.shown
  throw new UserError(
    `--nats: ${address.shown} is no address of NATS; write tls://host:port or nats://host:port`,
  )
}

function certificatesIn(file: string): string {
  try {
    const all = readPem(file).match(PEM_CERTIFICATES)
    if (all === null) throw new Error(`${file} has no certificate`)
    return all.map((pem) => new X509Certificate(pem).toString()).join('')
  } catch (why) {
    throw new UserError(`--nats-ca: ${errorMessage(why)}`)
  }
}

export function natsOfOptions({
  nats,
  natsAccount,
  natsCa,
  natsCreds,
}: InitNatsOptions): SiteNats | undefined {
  if (nats === undefined) {
    if ((natsAccount ?? natsCa ?? natsCreds) === undefined) return undefined
    throw new UserError('--nats-account, --nats-ca and --nats-creds need --nats URLS')
  }
  const account = natsAccount ?? DEFAULT_ACCOUNT
  if (!/^[a-z][\w-]{0,63}$/i.test(account))
    throw new UserError(
      '--nats-account: begin with a letter, and use only letters, digits, - and _',
    )
  const servers = [
    ...new Set(
      nats
        .trim()
        .split(/[\s,]+/)
        .map(serverOf),
    ),
  ]
  const ca = natsCa === undefined ? undefined : certificatesIn(natsCa)
  return { servers, account, hasCreds: natsCreds === true, ca }
}

const isOnMachine = ({ machines }: Site, url: string): boolean => {
  const address = parseAddress(url)
  return (
    typeof address === 'object' && machines.some(({ host }) => host === address.host.toLowerCase())
  )
}

/**
 * An existing cluster's servers are read from the node files, which the operator may have edited. `--nats` is
 * needed only if the site's own servers run on the cluster's machines.
 */
export function natsOfFiles(
  site: Site,
  files: FileChanges,
  options: InitNatsOptions,
): SiteNats | undefined {
  const given = natsOfOptions(options)
  const nodes = site.machines.map(({ host }) => propertiesInFile(files, `${host}/node.properties`))
  const named = nodes.flatMap((values) => splitWords(values.get('nats.servers')))
  const servers = [...new Set([...(site.nats?.servers ?? []), ...named])].filter((url) =>
    named.includes(url),
  )
  const hasCreds = nodes.some((values) => values.has('nats.creds.file'))
  if (given !== undefined) {
    const used = servers.map(serverOf)
    if (given.servers.every((url) => used.includes(url)) && (hasCreds || !given.hasCreds)) {
      const account = options.natsAccount ?? site.nats?.account ?? DEFAULT_ACCOUNT
      return { servers, account, hasCreds, ca: given.ca ?? site.nats?.ca }
    }
    throw new UserError(
      '--nats: the nodes have other servers or another kind of authentication. If nothing is installed yet, delete the directory. Otherwise change the lines nats.* in each node.properties',
    )
  }
  if (servers.length === 0) return site.nats
  if (site.nats === undefined && servers.some((url) => isOnMachine(site, url))) return undefined
  return { ...(site.nats ?? { account: DEFAULT_ACCOUNT, isByHand: true }), servers, hasCreds }
}

/** The rest of the file may name stores and variables that exist only on the node's machine. */
function natsPartOf(site: Site, files: FileChanges, { host }: Machine): NodeConfig {
  const file = `${host}/node.properties`
  const own = new Map(
    [...propertiesInFile(files, file)].filter(([name]) => /^(node\.id$|nats\.)/.test(name)),
  )
  for (const [name, value] of own) {
    if (value.includes('${'))
      throw new UserError(
        `${files.pathOf(file)}: nats.conf needs the value of ${name}; write it there`,
      )
  }
  const node = nodeConfig(own.set('process.roles', 'broker'))
  const servers = node.nats.servers.filter((url) => isOnMachine(site, url))
  if (servers.length > 0) return { ...node, nats: { ...node.nats, servers } }
  throw new UserError(
    `${files.pathOf(file)}: nats.servers names no machine of the cluster, unlike that of other nodes; let all nodes use the same NATS`,
  )
}

function usersOf(site: Site, files: FileChanges) {
  return site.machines.map((machine) => {
    const values = propertiesInFile(files, `${machine.host}/node.properties`)
    const isSenderInSubject = values.get('nats.sender.in.subject')?.trim().toLowerCase() === 'true'
    return {
      ...machine,
      user: values.get('nats.user')?.trim() ?? natsUserOf(site, machine),
      password: values.get('nats.password'),
      permissions: natsPermissionsOf(site.clusterId, machine.nodeId, isSenderInSubject),
    }
  })
}

type Users = ReturnType<typeof usersOf>

/** Credentials that the operator has set up in another way stay untouched. */
function accountConfig({ account }: SiteNats, all: Users): string {
  const isKnown = ({ user, password }: Users[number]) =>
    password &&
    !`${user}${password}`.includes('${') &&
    all.filter((each) => each.user === user).length === 1
  const users = all
    .filter(isKnown)
    .map(({ user, password, permissions }) => ({ user, password, permissions }))
  const missing = all
    .filter((each) => !isKnown(each))
    .map(
      ({ host, permissions }) =>
        `# ${host} has other credentials, whose user must publish to ${permissions.publish} and subscribe to ${permissions.subscribe}\n`,
    )
  return `${HEADING}# Install it beside the configuration of each NATS server, with the server's user as its owner:
#   ${INSTALL_ACCOUNT}
# Then include it inside the block accounts, and reload the servers.
# If the servers have no such block yet, do not add one: that turns off JetStream for their other users.
# See "Servers without accounts" in Samsa's docs/operate/own-nats.md.
${missing.join('')}${blockText({ [account]: { users } })}`
}

function accountScript(site: Site, { account }: SiteNats, users: Users): string {
  const lines = users.map(
    ({ host, nodeId, permissions: { publish, subscribe } }) =>
      `add_node ${natsUserOf(site, { nodeId })} ${host} '${publish}' '${subscribe}'`,
  )
  const removed = Array.from({ length: site.lastNodeId }, (_, at) => ({ nodeId: at + 1 }))
    .filter(({ nodeId }) => site.machines.every((each) => each.nodeId !== nodeId))
    .map((machine) => `remove_node ${natsUserOf(site, machine)}`)
  return `#!/bin/sh
# samsa init replaces this file. The administrator of NATS runs it where nsc has the operator's keys.
# It adds what is missing, and writes HOST/nats.creds for each machine, beside this file.
set -eu
umask 077
cd "$(dirname "$0")"

# Under an operator with post-quantum keys, nsc 2.16 would make user keys that Samsa cannot use. Older releases lack --alg.
alg=$(nsc add user --help | grep -q -- --alg && echo --alg=ed25519 || true)

has_user() { nsc describe user --account ${account} --name "$1" >/dev/null 2>&1; }
check_owner() {
  if has_user "$1" && ! nsc describe user --account ${account} --name "$1" --json | grep -qF 'samsa.${site.clusterId}.'; then
    echo "$1 belongs to another cluster; run samsa init with another --nats-account, or delete the old users with nsc delete user" >&2
    exit 1
  fi
}
add_node() {
  check_owner "$1"
  has_user "$1" || nsc add user $alg --account ${account} --name "$1" --allow-pub "$3" --allow-sub "$4"
  mkdir -p "$2"
  nsc generate creds --account ${account} --name "$1" >"$2/nats.creds.draft"
  mv "$2/nats.creds.draft" "$2/nats.creds"
}
remove_node() { check_owner "$1"; ! has_user "$1" || nsc delete user --account ${account} --name "$1" --revoke; }

nsc describe account --name ${account} >/dev/null 2>&1 || nsc add account --name ${account}
${[...lines, ...removed].join('\n')}
echo 'The current account of nsc may be ${account} now; nsc env --account NAME selects another.'
echo 'Now give the account to the servers, as with: nsc push --account ${account}'
`
}

/** Call it when each machine has its node.properties. */
export function addNatsFiles(site: Site, files: FileChanges): void {
  const { nats, clusterId, passwords } = site
  if (nats !== undefined) {
    const users = usersOf(site, files)
    files.replaceOwn(
      accountFileOf(nats),
      nats.hasCreds ? accountScript(site, nats, users) : accountConfig(nats, users),
      hasHeading,
    )
    for (const { host } of site.machines) if (nats.ca) files.replace(`${host}/nats-ca.pem`, nats.ca)
    return
  }
  const nodes = site.machines.map((machine) => natsPartOf(site, files, machine))
  for (const server of serverConfigs(nodes, { clusterId, routePassword: passwords.route }))
    files.replaceOwn(`${server.host}/nats.conf`, HEADING + blockText(server.config), hasHeading)
}
