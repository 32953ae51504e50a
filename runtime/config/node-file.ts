/** Reads a node's property file. Errors and warnings name the file, the line and the configuration. */
import { isKnownConfig, nodeConfigDefinition } from '../../actors/config/definitions.ts'
import { nodeConfig } from './config.ts'
import { ConfigError, misconfigured } from './config-error.ts'
import { likelyMistake, locationsIn, lostBackslash } from './error-location.ts'
import { type Property, readPropertyLines, valuesOf } from './properties.ts'
import type { NodeConfig } from './types.ts'

const dirs = ['log.dirs', 'log.dir', 'metadata.log.dir']

/** Otherwise a mistyped directory would be created and filled silently. */
function checkDir(property: Property): void {
  const { name, written } = property
  if (!dirs.includes(name)) return
  const mistake = likelyMistake(property)
  if (mistake !== undefined) misconfigured(`${name}: ${mistake}`)
  if (lostBackslash.test(written)) {
    misconfigured(`${name}: a single backslash is lost; write \\\\ or / in ${written}`)
  }
}

function likelyMistakes(property: Property): string[] {
  const { name, value } = property
  const found = [likelyMistake(property)]
  if (nodeConfigDefinition(name)?.type === 'password' && /\s$/.test(value)) {
    found.push('the value ends in a blank, which counts')
  }
  return found.flatMap((what) => (what === undefined ? [] : `${name}: ${what}`))
}

/** Such a line is often the rest of the value above it, and may be a password or a part of a key. */
const isStray = ({ name, value }: Property): boolean =>
  /^=*$/.test(value) && !isKnownConfig(name) && !/^[a-z]+(\.[a-z\d]+)+$/.test(name)

/** If a name is in several lines, the last one counts. */
function repeated(properties: readonly Property[]): string[] {
  const last = new Map(properties.map((property) => [property.name, property]))
  return properties
    .filter(({ name, value }) => last.get(name)?.value !== value)
    .map(({ name, line }) => `${name}: this line counts, not line ${line}`)
}

/** @param overrides - values that replace those of the file. @throws ConfigError */
export function nodeConfigOf(file: string, overrides: Record<string, string> = {}): NodeConfig {
  const all = readPropertyLines(file)
  const properties = all.filter((each) => !Object.hasOwn(overrides, each.name) && !isStray(each))
  const stray = all
    .filter(isStray)
    .map(
      ({ line }) =>
        `${file}:${line}: this line has no value and is ignored; if it continues the line above, end that one with a backslash`,
    )
  const own = new Map(properties.map((property) => [property.name, property]))
  const { placed, explained } = locationsIn(file, properties)
  try {
    for (const property of own.values()) checkDir(property)
    const node = nodeConfig(new Map([...valuesOf(properties), ...Object.entries(overrides)]))
    const mistake = [...own.values()].flatMap(likelyMistakes)
    return {
      ...node,
      warnings: [...stray, ...[...repeated(properties), ...mistake, ...node.warnings].map(placed)],
    }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    return misconfigured(placed(explained(error.message)))
  }
}
