/** The address and credentials of the Schema Registry of a command's cluster. */
import type { RegistryAccess } from '../../runtime/client/registry/http.ts'
import { UserError } from '../../util/user-error.ts'
import { rejectSecondCluster, type TargetCluster } from './target.ts'

const PREFIX = 'schema.registry.'

/** The messages do not repeat the text, which may hold a password. */
export function registryUrlsOf(text: string, source: string): URL[] {
  return text.split(',').map((each) => {
    const url = URL.canParse(each.trim()) ? new URL(each.trim()) : undefined
    // Such a character ends the host early, so a part of the password would be printed as the path.
    if (/\/\/.*[/?#\\].*@/.test(each)) {
      throw new UserError(`${source}: in a password, write / ? # \\ as %2F %3F %23 %5C`)
    }
    if (url?.protocol === 'http:' || url?.protocol === 'https:') return url
    throw new UserError(`${source} is no address of a Schema Registry; write http://host:port`)
  })
}

const bare = ({ origin, pathname }: URL): string => origin + pathname.replace(/\/+$/, '')

function credentialsIn({ username, password }: URL): RegistryAccess['login'] {
  if (username === '') return undefined
  try {
    return { username: decodeURIComponent(username), password: decodeURIComponent(password) }
  } catch {
    throw new UserError(
      'the credentials in the address of the Schema Registry have a %; write it as %25',
    )
  }
}

const settingOf = ({ file }: TargetCluster, name: string): string | undefined =>
  file?.properties.get(name) || file?.properties.get(PREFIX + name)

function fileCredentials(target: TargetCluster): RegistryAccess['login'] {
  if (settingOf(target, 'basic.auth.credentials.source')?.toUpperCase() === 'SASL_INHERIT') {
    const credentials = target.file?.security.credentials
    return credentials && { username: credentials.username, password: credentials.password }
  }
  const info = settingOf(target, 'basic.auth.user.info')
  if (!info) return undefined
  const colon = info.indexOf(':')
  if (colon < 0) throw new UserError('basic.auth.user.info: write user:password')
  return { username: info.slice(0, colon), password: info.slice(colon + 1) }
}

async function tlsOfFile({ file }: TargetCluster): Promise<RegistryAccess['tls']> {
  const own = [...(file?.properties ?? [])]
    .filter(([name]) => name.startsWith(`${PREFIX}ssl.`))
    .map(([name, value]) => [name.slice(PREFIX.length), value] as const)
  if (own.length === 0) return undefined
  return (await import('../../runtime/client/security.ts')).tlsOf(new Map(own))
}

/**
 * Uses `--schema-registry`, else `schema.registry.url` of the client file or profile, else
 * `SCHEMA_REGISTRY_URL`. A profile ignores that variable, which belongs to another cluster.
 */
export async function registryOf(target: TargetCluster): Promise<RegistryAccess | undefined> {
  const { options, file, profile } = target
  const written = file?.properties.get(`${PREFIX}url`)
  const ofFile = written ? registryUrlsOf(written, `${PREFIX}url`) : undefined
  const variable = profile === undefined && !target.isSource && process.env['SCHEMA_REGISTRY_URL']
  if (options.schemaRegistry === undefined) {
    rejectSecondCluster(target, 'SCHEMA_REGISTRY_URL', written)
  }
  const urls = options.schemaRegistry
    ? registryUrlsOf(options.schemaRegistry, '--schema-registry')
    : (ofFile ?? (variable ? registryUrlsOf(variable, 'SCHEMA_REGISTRY_URL') : undefined))
  if (urls === undefined) return undefined
  // Send the file's credentials only to the registry that the file names.
  const known = ofFile?.map(bare)
  const fileApplies = known ? urls.every((url) => known.includes(bare(url))) : !profile
  const login =
    urls.map(credentialsIn).find(Boolean) ?? (fileApplies ? fileCredentials(target) : undefined)
  const tls = fileApplies ? await tlsOfFile(target) : undefined
  const token = fileApplies && settingOf(target, 'bearer.auth.token')?.trim()
  return {
    urls: urls.map(bare),
    ...(login && { login }),
    ...(token && { token }),
    ...(tls && { tls }),
  }
}

/**
 * For commands that use only the registry. A broker option would seem to choose the cluster, but the
 * variable would decide.
 */
export function rejectIgnoredBrokers({ options, file }: TargetCluster): void {
  const isNamed = options.schemaRegistry || file?.properties.get(`${PREFIX}url`)
  if (isNamed || !options.bootstrapServer || !process.env['SCHEMA_REGISTRY_URL']) return
  throw new UserError(
    '--bootstrap-server and SCHEMA_REGISTRY_URL may belong to different clusters; write --schema-registry URL, or unset the variable',
  )
}
