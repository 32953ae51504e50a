/** Corrects values that an image accepts, but that Kafka 4 or Samsa would reject. */
import { likelyMistake } from '../../runtime/config/error-location.ts'
import { commaSeparated, type PropertiesDraft, variableOf } from './variables.ts'

const SEGMENT_BYTES_MIN = 1_048_576

/** Ignoring these could let in other clients, lose records, or change the node's address, cluster or directory. */
const essential =
  /(^|\.)(listeners?|sasl|ssl|security|authorizer|principal|super|allow|acl|token|policy\.class|controller|roles|id|dirs?|nats|console|registry|remote|retention|cleanup|replication|insync)(\.|$)/

/** Bitnami's image reads only `KAFKA_CFG_*`, with a few exceptions, and the other images never do. */
function isOfOtherImage({ sources }: PropertiesDraft, variable: string): boolean {
  const hasCfg = (each: string) => each.startsWith('KAFKA_CFG_')
  const all = [...sources.values()].filter((each) => each.startsWith('KAFKA_'))
  const alike = all.filter((each) => hasCfg(each) === hasCfg(variable))
  return all.includes(variable) && alike.length < all.length / 2
}

function correctionOf(draft: PropertiesDraft, name: string, value: string) {
  if (name === 'log.segment.bytes' && /^\d+$/.test(value) && Number(value) < SEGMENT_BYTES_MIN) {
    const why = `since Kafka 4, a segment has at least ${SEGMENT_BYTES_MIN} bytes, so that is used`
    return { value: String(SEGMENT_BYTES_MIN), why }
  }
  const others = commaSeparated(value).filter((each) => each !== 'GSSAPI')
  if (name.endsWith('sasl.enabled.mechanisms') && value.includes('GSSAPI') && others.length > 0) {
    return {
      value: others.join(),
      why: 'Samsa has no Kerberos, so nobody can authenticate with GSSAPI',
    }
  }
  if (!essential.test(name) && isOfOtherImage(draft, variableOf(draft, name))) {
    return { value: undefined, why: 'its value is not valid, so the default is used' }
  }
  return undefined
}

/** @returns whether the rejected configuration has changed */
export function forgive(draft: PropertiesDraft, name: string): boolean {
  const { properties, warnings } = draft
  const written = properties.get(name)
  const correction = written === undefined ? undefined : correctionOf(draft, name, written)
  if (correction === undefined || correction.value === written) return false
  warnings.push(`${variableOf(draft, name)}: ${correction.why}`)
  if (correction.value === undefined) properties.delete(name)
  else properties.set(name, correction.value)
  return true
}

/** Compose keeps the quotes in `- NAME="value"`. A directory in quotes is then outside the volume. */
export const likelyMistakes = (draft: PropertiesDraft): string[] =>
  [...draft.properties].flatMap(([name, value]) => {
    const mistake = likelyMistake({ name, value, written: '', line: 0 })
    return mistake === undefined ? [] : `${variableOf(draft, name)}: ${mistake}`
  })
