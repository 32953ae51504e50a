/** The `match` of a subscription to client metrics selects clients, such as `client_id=app-.*`. */
import { KafkaError } from '../../transport/protocol/errors.ts'
import { compileRegex, type Regex } from '../common/regex.ts'

const clientProperties = [
  'client_instance_id',
  'client_id',
  'client_software_name',
  'client_software_version',
  'client_source_address',
  'client_source_port',
] as const

export type ClientProperty = (typeof clientProperties)[number]

/** @returns undefined if the text is no such pattern */
export function clientPatternOf(
  text: string,
): { property: ClientProperty; regex: Regex } | undefined {
  const [name = '', source, ...more] = text.split('=')
  const property = clientProperties.find((each) => each === name.trim())
  if (property === undefined || !source || more.length > 0) return undefined
  try {
    return { property, regex: compileRegex(source.trim(), 'match') }
  } catch (error) {
    if (error instanceof KafkaError) return undefined
    throw error
  }
}
