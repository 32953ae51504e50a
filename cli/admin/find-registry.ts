/** Finds the Schema Registry of a command: the one that the user names, or else the brokers' own. */

import { configResourceCodes } from '../../actors/config/types.ts'
import type { Client } from '../../runtime/client/client.ts'
import { type RegistryAccess, sendByHttp } from '../../runtime/client/registry/http.ts'
import {
  type RegistryClient,
  RegistryClientError,
  registryClient,
} from '../../runtime/client/registry/registry.ts'
import { DescribeConfigs } from '../../transport/messages/32-describe-configs.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'
import { isLoopback } from '../../util/ip-addresses.ts'
import { UserError } from '../../util/user-error.ts'
import { registryOf } from './registry-access.ts'
import type { TargetCluster } from './target.ts'

const NAME_IT = 'name the registry with --schema-registry URL or SCHEMA_REGISTRY_URL'
const PORT_CONFIG = 'schema.registry.url'
const PROBE_MS = 5_000

/** A broker advertises only a port of its own host, so it cannot redirect the command elsewhere. */
async function advertisedBy(
  client: Client,
  node: number,
  host: string,
): Promise<string | undefined> {
  const resources = [
    {
      resourceType: configResourceCodes.broker,
      resourceName: `${node}`,
      configurationKeys: [PORT_CONFIG],
    },
  ]
  const response = await client.request(DescribeConfigs, { resources }, { node }).catch((why) => {
    if (!(why instanceof KafkaError)) throw why
  })
  const advertised =
    response?.results[0]?.configs.find(({ name }) => name === PORT_CONFIG)?.value ?? ''
  if (!URL.canParse(advertised)) return undefined
  const { protocol, hostname, port } = new URL(advertised)
  if (!/^https?:$/.test(protocol) || (isLoopback(hostname) && !isLoopback(host))) return undefined
  return `${protocol}//${host.includes(':') ? `[${host}]` : host}${port && `:${port}`}`
}

/** A container's ports may be mapped to others, so the registry must confirm its cluster. */
async function ofBrokers(client: Client) {
  const { brokers, clusterId } = await client.metadata([])
  for (const { nodeId, host } of brokers.slice(0, 3)) {
    const url = await advertisedBy(client, nodeId, host)
    if (url === undefined) continue
    // The command has reached this host without a proxy.
    const send = sendByHttp({ urls: [url], isDirect: true, timeoutMs: PROBE_MS })
    const { status, body } = await send({ method: 'GET', path: '/v1/metadata/id' })
    const isConfirmed = Object(body).scope?.clusters?.['kafka-cluster'] === clusterId
    if (isConfirmed || status === 401) return { url, needsLogin: !isConfirmed }
  }
  return undefined
}

function clientOf(access: RegistryAccess): RegistryClient {
  const send = sendByHttp(access)
  return registryClient(async (request) => {
    const response = await send(request)
    if (response.status !== 401) return response
    const problem =
      (access.login ?? access.token)
        ? 'rejects the credentials'
        : 'needs credentials; write USER:PASSWORD@ before its host, or set basic.auth.user.info'
    throw new RegistryClientError(`the Schema Registry at ${access.urls[0]} ${problem}`, 401, 401)
  })
}

/** @returns undefined if neither an option, a file nor a variable names one */
export async function namedRegistry(target: TargetCluster): Promise<RegistryClient | undefined> {
  const access = await registryOf(target)
  return access && clientOf(access)
}

/** @throws UserError that tells how to name one */
export async function registryOfBrokers(client: Client): Promise<RegistryClient> {
  const found = await registryOfBrokersIfAny(client)
  if (found !== undefined) return found
  throw new UserError(
    `the brokers know no Schema Registry; start Samsa with --schema-registry, or ${NAME_IT}`,
  )
}

async function registryOfBrokersIfAny(client: Client): Promise<RegistryClient | undefined> {
  const found = await ofBrokers(client).catch((why: unknown) => {
    throw why instanceof UserError ? new UserError(`${why.message}; or ${NAME_IT}`) : why
  })
  if (found === undefined) return undefined
  if (!found.needsLogin) return clientOf({ urls: [found.url], isDirect: true })
  const withLogin = found.url.replace('//', '//USER:PASSWORD@')
  throw new UserError(`the Schema Registry needs credentials; add --schema-registry ${withLogin}`)
}

export const findRegistry = async (
  target: TargetCluster,
  client: Client,
): Promise<RegistryClient> => (await namedRegistry(target)) ?? registryOfBrokers(client)

export const registryIfAny = async (
  target: TargetCluster,
  client: Client,
): Promise<RegistryClient | undefined> =>
  (await namedRegistry(target)) ?? registryOfBrokersIfAny(client)
