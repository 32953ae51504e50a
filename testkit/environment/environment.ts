/** The variables by which the command of `samsa run` or `samsa check` finds its cluster. */
import type { ClusterOptions } from '../cluster/options.ts'
import type { Cluster } from '../cluster/type.ts'
import { privateFiles } from '../security/private-files.ts'

/** @returns the whole environment, and a function that removes the files that it names */
export async function environmentOf(cluster: Cluster, { security }: ClusterOptions) {
  const secrets = privateFiles(undefined)
  const files = security && (await import('./client-files.ts')).writeClientFiles(cluster, secrets)
  const { bootstrapServers: servers, schemaRegistryUrl, consoleUrl } = cluster
  const env: NodeJS.ProcessEnv = {
    ...process.env,
    // Admin commands in the child process must use this cluster.
    SAMSA_PROFILE: undefined,
    SAMSA_COMMAND_CONFIG: undefined,
    SAMSA_ACCESS: undefined,
    ...files?.env,
    KAFKA_BROKERS: servers,
    KAFKA_BOOTSTRAP_SERVERS: servers,
    ...(schemaRegistryUrl && { SCHEMA_REGISTRY_URL: schemaRegistryUrl }),
    ...(consoleUrl && { SAMSA_CONSOLE: consoleUrl }),
  }
  return { env, remove: secrets.remove }
}
