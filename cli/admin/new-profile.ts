/** Builds the client properties for `samsa profiles add`. */
import { resolve } from 'node:path'
import { bootstrapAddresses } from '../../runtime/client/client.ts'
import { rejectMisspelt } from '../../runtime/client/client-file.ts'
import { securityOf } from '../../runtime/client/security.ts'
import { locationsIn } from '../../runtime/config/error-location.ts'
import { readPropertyLines, valuesOf } from '../../runtime/config/properties.ts'
import { resolveReferences } from '../../runtime/config/providers.ts'
import { byPassword } from '../../testkit/security/access.ts'
import { UserError } from '../../util/user-error.ts'
import { passwordOf } from './password.ts'
import { registryUrlsOf } from './registry-access.ts'
import type { CommonOptions } from './with-client.ts'

export type NewProfile = CommonOptions & {
  security?: string
  saslMechanism?: string
  user?: string
  passwordEnv?: string
  registryUser?: string
  registryPasswordEnv?: string
  config?: string[]
}

type Properties = Map<string, string>

function givenProperties(options: NewProfile): Properties {
  const { commandConfig, config = [] } = options
  const written = commandConfig ? readPropertyLines(commandConfig) : []
  const properties = valuesOf(written)
  if (commandConfig) rejectMisspelt(properties, locationsIn(commandConfig, written).placed)
  for (const setting of config) {
    const [, name, value = ''] = /^([^=]+)=(.*)$/s.exec(setting) ?? []
    if (name === undefined) throw new UserError('--config: write name=value')
    properties.set(name, value)
  }
  const named = {
    'bootstrap.servers': options.bootstrapServer,
    'security.protocol': options.security,
    'sasl.mechanism': options.saslMechanism,
    'schema.registry.url': options.schemaRegistry,
  }
  for (const [name, value] of Object.entries(named)) if (value) properties.set(name, value)
  rejectMisspelt(properties)
  // A profile must work in every directory.
  for (const [name, value] of properties) {
    const isPath = name.endsWith('.location') && value.trim() !== '' && !value.includes('${')
    if (isPath) properties.set(name, resolve(value.trim()))
  }
  return properties
}

async function addLogin(properties: Properties, user: string, variable: string | undefined) {
  const protocol = properties.get('security.protocol') ?? 'SASL_SSL'
  if (!/^sasl/i.test(protocol)) {
    throw new UserError(`--user has no effect with ${protocol}; write --security SASL_SSL`)
  }
  const mechanism =
    properties.get('sasl.mechanism') ?? properties.get('sasl.mechanisms') ?? 'SCRAM-SHA-512'
  const password = await passwordOf(user, { flag: '--password-env', variable })
  // Both kinds of SCRAM have the same JAAS line.
  const kind = /^plain/i.test(mechanism) ? 'PLAIN' : 'SCRAM-SHA-512'
  const { java } = byPassword(kind, { username: user, password })
  const login = { 'security.protocol': protocol, ...java, 'sasl.mechanism': mechanism }
  for (const [name, value] of Object.entries(login)) properties.set(name, value)
}

function checkOptions(options: NewProfile, properties: Properties): void {
  const { user, registryUser } = options
  const hasLogin = user || properties.has('sasl.jaas.config') || properties.has('sasl.username')
  const asksForLogin = options.saslMechanism || options.security?.startsWith('SASL')
  if (!properties.get('bootstrap.servers')) {
    throw new UserError('a profile needs brokers; add --bootstrap-server')
  }
  if ((options.passwordEnv && !user) || (asksForLogin && !hasLogin)) {
    throw new UserError('authentication needs a user name; add --user')
  }
  if (options.registryPasswordEnv && !registryUser) {
    throw new UserError('authentication needs a user name; add --registry-user')
  }
  if (registryUser && !properties.get('schema.registry.url')) {
    throw new UserError('--registry-user needs a registry; add --schema-registry')
  }
}

/** @throws UserError if a command could not use them */
export async function propertiesOfNew(options: NewProfile): Promise<Properties> {
  const properties = givenProperties(options)
  checkOptions(options, properties)
  const { user, registryUser, registryPasswordEnv: variable } = options
  if (user) await addLogin(properties, user, options.passwordEnv)
  if (registryUser) {
    const source = { flag: '--registry-password-env', variable }
    const password = await passwordOf(`${registryUser} at the registry`, source)
    properties.set('basic.auth.credentials.source', 'USER_INFO')
    properties.set('basic.auth.user.info', `${registryUser}:${password}`)
  }
  const values = [...resolveReferences(properties).properties]
  const resolved = new Map(values.map(([name, value]) => [name, value.trim()]))
  bootstrapAddresses(resolved.get('bootstrap.servers') ?? '')
  securityOf(resolved)
  const registry = resolved.get('schema.registry.url')
  if (registry)
    registryUrlsOf(registry, options.schemaRegistry ? '--schema-registry' : 'schema.registry.url')
  return properties
}
