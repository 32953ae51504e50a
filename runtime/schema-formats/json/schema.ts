/** JSON Schema, drafts 4 to 2020-12. Draft 7 applies if `$schema` names no other. */
import { utf8At } from '../model/bytes.ts'
import {
  isSimpleJson,
  nestsLittle,
  printJson,
  readJson,
  readStrictJson,
  withSortedKeys,
} from '../model/json-text.ts'
import {
  atOnce,
  InvalidSchema,
  InvalidValue,
  type ParsedSchema,
  type ParseSchema,
  type ParseSteps,
  type Referenced,
} from '../model/schema.ts'
import { incompatibilities } from './compare.ts'
import { documentsOf } from './documents.ts'
import { type Rules, rulesOf } from './rules.ts'
import { validated } from './validate.ts'
import { asBigDecimal, jsonOf, plainOf } from './values.ts'

/** The validation may turn such a string into a number. */
const LONG_DIGITS = /"-?\d{16}/

const rulesBySchema = new WeakMap<ParsedSchema, Rules>()

/** Like Confluent's deserializers by default, it does not validate. */
function decode(payload: Buffer): unknown {
  const text = utf8At(payload)
  if (text === undefined) throw new InvalidValue('The payload is not JSON, since it is not UTF-8')
  try {
    if (isSimpleJson(text)) return JSON.parse(text)
  } catch {
    // The other reader takes comments, and names the place of a mistake.
  }
  try {
    return plainOf(readJson(text))
  } catch (why) {
    throw why instanceof InvalidSchema ? new InvalidValue(why.message) : why
  }
}

export const parseJsonSchema: ParseSchema = (given, references) =>
  atOnce(inSteps(given, references))
parseJsonSchema.inSteps = inSteps

function* inSteps(given: string, references: readonly Referenced[]): ParseSteps<ParsedSchema> {
  const json = readJson(given)
  yield given.length
  const rules = yield* rulesOf(yield* documentsOf(json, references))
  const text = printJson(json, asBigDecimal)
  yield text.length
  const schema: ParsedSchema = {
    type: 'JSON',
    text,
    normalized: () => printJson(withSortedKeys(json), asBigDecimal),
    formatted: () => text,
    whyCannotRead(writer, comparison) {
      const written = rulesBySchema.get(writer)
      if (written === undefined) throw new Error(`a ${writer.type} schema is no JSON Schema`)
      return incompatibilities(written, rules, comparison)
    },
    decode,
    encode: (value) => Buffer.from(printJson(validated(rules, jsonOf(value)))),
    encodeText(written) {
      const { json: value, isCompact } = readStrictJson(written)
      // The copy checks the depth.
      const valid = validated(rules, nestsLittle(written) ? value : jsonOf(value))
      return Buffer.from(isCompact && !LONG_DIGITS.test(written) ? written : printJson(valid))
    },
  }
  rulesBySchema.set(schema, rules)
  return schema
}
