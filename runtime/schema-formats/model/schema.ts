/** A parsed schema of any format, as the registry and the serializers use it. */
import { UserError } from '../../../util/user-error.ts'

export const schemaTypes = ['AVRO', 'PROTOBUF', 'JSON'] as const
export type SchemaType = (typeof schemaTypes)[number]

export const compatibilityLevels = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const

export const isCompatibilityLevel = (text: string | undefined): boolean =>
  compatibilityLevels.some((level) => level === text)

/** Schemas and values may nest this deeply. All walks are recursive, and the stack must hold them. */
export const DEPTH_MAX = 100

/** A schema that another one refers to by this name. */
export type Referenced = { name: string; text: string }

/** One reason why a reader cannot read the data of a writer. */
export type Incompatibility = {
  /** Confluent's name for it, such as READER_FIELD_MISSING_DEFAULT_VALUE. */
  errorType: string
  /** A sentence that names the field. */
  description: string
}

/** Which of the two schemas is being registered, so that a description can say "old" and "new". */
export type Comparison = { newer: 'reader' | 'writer'; isLenient?: boolean }

export type ParsedSchema = {
  readonly type: SchemaType
  /** The schema, printed anew. Schemas that differ only in their layout have the same text. */
  readonly text: string
  /**
   * Applies the rules that hold only for a schema that is being registered, and not for a stored or
   * an imported one. Confluent's setting `validateNewSchemas` turns them off.
   *
   * @throws InvalidSchema
   */
  checkAsNew?(): void
  /** Applies further rules for a new schema, if the setting `validateFields` is on. @throws InvalidSchema */
  checkFields?(): void
  /** The text for `normalize=true`. */
  normalized(): string
  /** Serializers print a fetched schema anew. Returns those prints that differ from `text`. */
  copies?(): string[]
  /** A request counts as one of the `copies` only if both have the same form. */
  readonly form?: string
  /** The text that earlier releases have stored for this schema, if it may be another one. */
  formerText?(isNormalized: boolean): string | undefined
  /** The text for the parameter `format`, such as `serialized`. An unknown format gives `text`. */
  formatted(format: string): string
  /** @param writer - a schema of the same type */
  whyCannotRead(writer: ParsedSchema, comparison: Comparison): Incompatibility[]
  /**
   * Gives plain JSON. Integers beyond 2^53 become decimal strings.
   *
   * @param payload - the bytes after the schema id. For Protobuf, they begin with the message's indexes
   * @throws InvalidValue
   */
  decode(payload: Buffer): unknown
  /** The name of the payload's Protobuf message, unless that is the first one. @throws InvalidValue */
  messageIn?(payload: Buffer): string | undefined
  /**
   * Takes all that `decode` gives, and a `JsonNumber` for a number.
   *
   * @param message - the name of a Protobuf message. Absent: the first one
   * @throws InvalidValue that names the field
   */
  encode(value: unknown, message?: string): Buffer
  /** For a format whose payload is JSON. It keeps each number and name as it is written. @throws InvalidValue */
  encodeText?(json: string): Buffer
}

/**
 * @param references - direct and indirect ones, each after those that it needs
 * @throws InvalidSchema
 */
export type ParseSchema = {
  (text: string, references: readonly Referenced[]): ParsedSchema
  /** The same work for a caller that must not block the event loop for all of it. */
  inSteps?(text: string, references: readonly Referenced[]): ParseSteps<ParsedSchema>
}

/** Work that can pause. Each step gives the number of characters that it has gone through. */
export type ParseSteps<T> = Generator<number, T, void>

export function atOnce<T>(steps: ParseSteps<T>): T {
  let step = steps.next()
  while (!step.done) step = steps.next()
  return step.value
}

export class InvalidSchema extends UserError {}

/** A value or a payload does not match its schema. */
export class InvalidValue extends UserError {}
