/** The ids and secrets of a cluster, as `cluster.json` in its directory keeps them. */

import { randomBytes } from 'node:crypto'
import { isIPv4 } from 'node:net'
import * as v from 'valibot'
import { readText } from '../../runtime/config/file-text.ts'
import { newKey, siteAuthority } from '../../runtime/system/certificates.ts'
import { systemRandom } from '../../runtime/system/random.ts'
import { isLoopback } from '../../util/ip-addresses.ts'
import { UserError } from '../../util/user-error.ts'

const MACHINES_MIN = 3
const LABEL = /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?$/
const isName = (host: string): boolean =>
  host.length <= 253 && host.split('.').every((label) => LABEL.test(label)) && /[a-z]/.test(host)
const isHost = (host: string): boolean => isIPv4(host) || isName(host)

/** These values go into scripts and property files without quotes. */
const word = v.pipe(v.string(), v.regex(/^[\w-]+$/))
const machineShape = v.object({
  host: v.pipe(v.string(), v.check(isHost)),
  nodeId: v.pipe(v.number(), v.integer()),
  /** Only the first voters have one. */
  directoryId: v.optional(word),
  natsPassword: word,
  key: v.string(),
})
const natsShape = v.object({
  servers: v.array(v.string()),
  account: word,
  /** The servers run in operator mode, so nodes authenticate with credentials files. */
  hasCreds: v.boolean(),
  /** Only the nodes' files name these servers. Such an edit can be undone, so it is not stored. */
  isByHand: v.optional(v.boolean()),
  /** The certificates of their authority, unless the system trusts it. */
  ca: v.optional(v.string()),
})
const siteShape = v.object({
  clusterId: word,
  authority: v.object({ key: v.string(), certificate: v.string() }),
  passwords: v.object({ admin: word, console: word, route: word }),
  machines: v.array(machineShape),
  /** The site's own NATS. Without it, each machine runs a server. */
  nats: v.optional(natsShape),
  /** The id of a removed machine is not given out again. */
  lastNodeId: v.pipe(v.number(), v.integer()),
})

export type Machine = v.InferOutput<typeof machineShape>
export type SiteNats = v.InferOutput<typeof natsShape>
export type Site = v.InferOutput<typeof siteShape>

export const newPassword = (): string => randomBytes(24).toString('hex')

function checkHost(host: string, known: readonly Machine[]): void {
  if (/^(nats|tls):/.test(host))
    throw new UserError('give all NATS servers to --nats, separated by commas without blanks')
  if (!isHost(host)) {
    throw new UserError(
      `${host} is no host name or IPv4 address; separate hosts by blanks, and give no port`,
    )
  }
  if (isLoopback(host) || host === '0.0.0.0')
    throw new UserError(`other machines cannot reach ${host}; on one machine, run samsa start`)
  if (known.some((machine) => machine.host === host))
    throw new UserError(`the cluster has ${host} already; name each machine once`)
}

export function withMachines(site: Site, hosts: readonly string[], voters = 0): Site {
  const machines = [...site.machines]
  let nodeId = site.lastNodeId
  for (const host of hosts) {
    checkHost(host, machines)
    nodeId++
    const directoryId = nodeId <= voters ? systemRandom.uuid() : undefined
    machines.push({ host, nodeId, directoryId, natsPassword: newPassword(), key: newKey() })
  }
  return { ...site, machines, lastNodeId: nodeId }
}

export function withoutMachines(site: Site, hosts: readonly string[]): Site {
  const unknown = hosts.find((host) => !site.machines.some((each) => each.host === host))
  if (unknown !== undefined) throw new UserError(`--remove: the cluster has no machine ${unknown}`)
  const machines = site.machines.filter(({ host }) => !hosts.includes(host))
  if (machines.length >= MACHINES_MIN) return { ...site, machines }
  throw new UserError('--remove: three machines must remain; first add another one with --add')
}

export function withNewName(site: Site, [from, to, ...more]: readonly string[]): Site {
  if (from === undefined || to === undefined || more.length > 0)
    throw new UserError('--rename: name one machine, and then its new name')
  if (!site.machines.some(({ host }) => host === from))
    throw new UserError(`--rename: the cluster has no machine ${from}`)
  checkHost(to, site.machines)
  return {
    ...site,
    machines: site.machines.map((each) => (each.host === from ? { ...each, host: to } : each)),
  }
}

export function newSite(hosts: readonly string[], nowMs: number): Site {
  const clusterId = systemRandom.uuid()
  const passwords = { admin: newPassword(), console: newPassword(), route: newPassword() }
  const authority = siteAuthority(`Samsa ${clusterId}`, nowMs)
  const empty = { clusterId, authority, passwords, machines: [], lastNodeId: 0 }
  const site = withMachines(empty, hosts, hosts.length < 5 ? 3 : 5)
  if (hosts.length >= MACHINES_MIN) return site
  throw new UserError('name at least three machines, so that the cluster survives the loss of one')
}

/** The shape gives the keys their order, so the same site has the same text. */
export const siteText = (site: Site): string =>
  `${JSON.stringify(v.parse(siteShape, { ...site, nats: site.nats?.isByHand ? undefined : site.nats }), null, 2)}\n`

/** @throws UserError that does not quote the file, since it has secrets */
export function readSite(path: string): Site {
  const text = readText(path)
  try {
    return v.parse(siteShape, JSON.parse(text))
  } catch {
    throw new UserError(`${path} is damaged, or not from samsa init; restore it from your backup`)
  }
}
