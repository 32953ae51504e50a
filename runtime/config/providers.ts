/**
 * Resolves `${provider:path:key}` with Kafka's three `config.providers` (KIP-297, KIP-421). A reference
 * without a value is an error. In Kafka, its text becomes the value, also that of a password.
 */

import { existsSync, readdirSync, statSync } from 'node:fs'
import { isAbsolute, join, normalize, sep } from 'node:path'
import { errorMessage } from '../../util/error-message.ts'
import { misconfigured } from './config-error.ts'
import { readText, withoutCommentLines } from './file-text.ts'
import { parseProperties } from './properties.ts'
import { isSecret, rejectVariables } from './unexpanded.ts'

type Properties = ReadonlyMap<string, string>

/** All values of a path; empty if there are none, or if the path may not be read. */
type Values = Pick<ReadonlyMap<string, string>, 'get'>
type Provider = (path: string) => Values
type Parameters = { name: string; of(parameter: string): string | undefined }

export type Resolved = {
  properties: Properties
  /** Name → original text, for each replaced value. Messages must not show the replaced values. */
  references: ReadonlyMap<string, string>
  warnings: string[]
}

const nothing: ReadonlyMap<string, string> = new Map()

function environment({ name, of }: Parameters): Provider {
  const pattern = of('allowlist.pattern') ?? '.*'
  let allowed: RegExp
  try {
    allowed = new RegExp(`^(?:${pattern})$`, 's')
  } catch {
    return misconfigured(
      `${name}.param.allowlist.pattern: '${pattern}' is not a regular expression`,
    )
  }
  return (path) => {
    if (path !== '')
      misconfigured(
        `${name}: environment variables have no path, but the reference names '${path}'`,
      )
    const variables = Object.entries(process.env).filter(([variable]) => allowed.test(variable))
    return new Map(variables as [string, string][])
  }
}

/** Whether `allowed.paths` allows reading a file or directory. Without it, everything may be read. */
function gate({ name, of }: Parameters): (path: string) => boolean {
  const text = of('allowed.paths')
  if (!text) return () => true
  const paths = text.split(',').map((path) => normalize(path))
  for (const path of paths) {
    if (!isAbsolute(path)) misconfigured(`${name}.param.allowed.paths: ${path} is not absolute`)
    if (!existsSync(path)) misconfigured(`${name}.param.allowed.paths: ${path} does not exist`)
  }
  const below = (path: string, dir: string) =>
    path === dir || path.startsWith(dir.endsWith(sep) ? dir : dir + sep)
  return (path) => paths.some((dir) => below(normalize(path), dir))
}

function files(parameters: Parameters): Provider {
  const allows = gate(parameters)
  return (path) => {
    if (path === '' || !allows(path)) return nothing
    try {
      return parseProperties(readText(path, withoutCommentLines))
    } catch (error) {
      return misconfigured(`${parameters.name}: cannot read ${path}: ${errorMessage(error)}`)
    }
  }
}

/** Each file is one value, as Kubernetes mounts secrets. A final line break belongs to the value. */
function dirs(parameters: Parameters): Provider {
  const allows = gate(parameters)
  return (path) => {
    if (path === '' || !allows(path) || !existsSync(path)) return nothing
    // Only the files that are named are read, because others may be binary, as a key store is.
    return {
      get(name) {
        try {
          const isFile = readdirSync(path).includes(name) && statSync(join(path, name)).isFile()
          return isFile ? readText(join(path, name)) : undefined
        } catch (error) {
          return misconfigured(`${parameters.name}: cannot read ${path}: ${errorMessage(error)}`)
        }
      },
    }
  }
}

const PREFIX = 'org.apache.kafka.common.config.provider.'
const WITH_PROVIDER = `to use a variable, set config.providers=env and config.providers.env.class=${PREFIX}EnvVarConfigProvider, and write \${env:NAME}`
const known: Record<string, (parameters: Parameters) => Provider> = {
  EnvVarConfigProvider: environment,
  FileConfigProvider: files,
  DirectoryConfigProvider: dirs,
}

/** As in Kafka, a provider without a class is ignored. */
function providersOf(properties: Properties): Map<string, Provider> {
  const names = (properties.get('config.providers') ?? '').split(',').map((name) => name.trim())
  return new Map(
    names.flatMap((provider): [string, Provider][] => {
      const name = `config.providers.${provider}`
      const className = properties.get(`${name}.class`)?.trim()
      if (className === undefined) return []
      const create = className.startsWith(PREFIX)
        ? known[className.slice(PREFIX.length)]
        : undefined
      if (create === undefined) {
        const offered = Object.keys(known).join(', ')
        return misconfigured(
          `${name}.class: ${className} is not available; use ${PREFIX}{${offered}}`,
        )
      }
      return [[provider, create({ name, of: (one) => properties.get(`${name}.param.${one}`) })]]
    }),
  )
}

const reference =
  process.platform === 'win32'
    ? // The colon of a drive does not end the path.
      /\$\{([^}:]*):(?:((?:[a-z]:[\\/])?[^}]*?):)?([^}]*?)\}/gi
    : /\$\{([^}:]*):(?:([^}]*?):)?([^}]*?)\}/g

/** A JAAS configuration has its password in quotes. */
const isWholeValue = (written: string, text: string): boolean =>
  written === text || text.includes(`"${written}"`)

/**
 * @param isRead - false for the configurations of plug-ins, whose values may be templates
 * @throws ConfigError
 */
export function resolveReferences(
  properties: Properties,
  isRead: (name: string) => boolean = () => true,
): Resolved {
  const providers = providersOf(properties)
  const references = new Map<string, string>()
  const warnings: string[] = []
  const read = new Map<string, Values>()
  const valuesAt = (provider: string, path: string): Values => {
    const at = `${provider}:${path}`
    const values = read.get(at) ?? providers.get(provider)?.(path) ?? nothing
    read.set(at, values)
    return values
  }
  const resolved = [...properties].map(([name, text]): [string, string] => {
    if (!/[$%~]/.test(text) || !isRead(name)) return [name, text]
    const withoutKnown = (written: string, provider: string) =>
      providers.has(provider) ? '' : written
    rejectVariables(name, text.replace(reference, withoutKnown), WITH_PROVIDER)
    const value = text.replace(reference, (written, provider, path = '', key) => {
      if (!providers.has(provider)) return written
      const found =
        valuesAt(provider, path).get(key) ??
        misconfigured(`${name}: ${written} has no value; set it, and let the provider read it`)
      // Compose passes an unset variable on as an empty one. Only a key store may lack a password.
      if (found === '' && isSecret(name) && !/ssl\./.test(name))
        misconfigured(`${name}: ${written} is empty; give it a value`)
      if (isSecret(name) && /^.*\r\s*$/.test(found) && isWholeValue(written, text))
        warnings.push(`${name}: the file of ${written} ends in a line break, which counts`)
      return found
    })
    if (value !== text) references.set(name, text)
    return [name, value]
  })
  return { properties: new Map(resolved), references, warnings }
}
