/**
 * Decides which cluster an admin command uses. Options win over variables. A profile is used whole or
 * not at all, so that its passwords go only to its own addresses. Settings that point to two clusters
 * are an error.
 */
import type { ClientFile } from '../../runtime/client/client-file.ts'
import { UserError } from '../../util/user-error.ts'

export type TargetOptions = {
  bootstrapServer?: string
  /** A file with Kafka's client properties, for TLS and SASL. */
  commandConfig?: string
  profile?: string
  schemaRegistry?: string
}

export type TargetCluster = {
  options: TargetOptions
  /** The file of `--command-config`, or that of the profile. */
  file?: ClientFile
  profile?: { name: string; isFromVariable: boolean }
  /** The source of a copy. The variables of the environment belong to the other cluster. */
  isSource?: true
}

const DEFAULT_SERVER = '127.0.0.1:9092'

export async function targetClusterOf(options: TargetOptions): Promise<TargetCluster> {
  const { bootstrapServer, commandConfig } = options
  const isNamed = bootstrapServer !== undefined || commandConfig !== undefined
  if (isNamed && options.profile !== undefined) {
    const other = bootstrapServer === undefined ? '--command-config' : '--bootstrap-server'
    throw new UserError(`--profile and ${other} exclude each other; give one of them`)
  }
  const name = isNamed ? undefined : options.profile || process.env['SAMSA_PROFILE'] || undefined
  // `samsa run --security` sets this variable. Its password must not go to other brokers.
  const ofRun = isNamed ? undefined : process.env['SAMSA_COMMAND_CONFIG'] || undefined
  if (name === undefined) {
    const path = commandConfig ?? ofRun
    return path === undefined ? { options } : { options, file: await read(path) }
  }
  const { existingProfile, modeWarnings } = await import('./profile-directory.ts')
  const path = existingProfile(name)
  const file = await read(path)
  file.warnings.push(...modeWarnings(path))
  return { options, file, profile: { name, isFromVariable: options.profile === undefined } }
}

const read = async (path: string): Promise<ClientFile> =>
  (await import('../../runtime/client/client-file.ts')).readClientFile(path)

const sorted = (list: string): string =>
  String(
    list
      .split(',')
      .map((each) => each.trim())
      .sort(),
  )

/** @throws UserError if `SAMSA_PROFILE` and this variable name different addresses */
export function rejectSecondCluster({ profile }: TargetCluster, variable: string, own = ''): void {
  const other = process.env[variable]
  if (!profile?.isFromVariable || !other || sorted(other) === sorted(own)) return
  throw new UserError(
    `SAMSA_PROFILE and ${variable} name different clusters; unset one of them, or write --profile ${profile.name}`,
  )
}

export function serversOf(target: TargetCluster): string {
  const { options, file, profile } = target
  const named = options.bootstrapServer || file?.properties.get('bootstrap.servers')
  // `samsa run` sets both variables for the command that it runs.
  const variable = ['KAFKA_BOOTSTRAP_SERVERS', 'KAFKA_BROKERS'].find((each) => process.env[each])
  if (named) {
    if (variable !== undefined) rejectSecondCluster(target, variable, named)
    return named
  }
  if (profile !== undefined) {
    throw new UserError(
      `profile ${profile.name} names no brokers; add bootstrap.servers to its file`,
    )
  }
  if (process.env['SAMSA_PROFILE']) {
    throw new UserError(
      `${options.commandConfig} names no brokers, and SAMSA_PROFILE does not apply with --command-config; add --bootstrap-server`,
    )
  }
  return (variable && process.env[variable]) || DEFAULT_SERVER
}

/** The advice of other commands names their options, and the source of a copy has its own. */
export const asOfSource = (advice: string): string =>
  advice.replaceAll('--schema-registry http', '--source-schema-registry http')
