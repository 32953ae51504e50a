/** The messages of `google/protobuf` that have a JSON form of their own. */
import type { DescMessage } from '@bufbuild/protobuf'
import * as pb from '@bufbuild/protobuf/wkt'
import { DEPTH_MAX } from '../model/schema.ts'
import { isMessageType, lookUp } from './link.ts'
import type { ProtoField, ProtoMessage } from './model.ts'

const byName = (schemas: DescMessage[]) => new Map(schemas.map((one) => [one.typeName, one]))

/** These are strings in JSON. They also have the form of an ordinary message, as in protobufjs. */
export const AS_STRING = byName([pb.TimestampSchema, pb.DurationSchema, pb.FieldMaskSchema])

/** In JSON, these messages are plain objects, values and arrays, without their own field names. */
export const AS_JSON = byName([pb.StructSchema, pb.ValueSchema, pb.ListValueSchema])

/** Each level of an object in them takes up to three messages. */
export const JSON_LIMITS = { recursionLimit: 3 * DEPTH_MAX }

const WRAPPERS = byName(pb.file_google_protobuf_wrappers.messages)

/** The only field of a message such as `StringValue`, which stands for the message in JSON. */
export const wrappedBy = (type: ProtoMessage): ProtoField | undefined =>
  WRAPPERS.has(type.fullName) ? type.byNumber.get(1) : undefined

export const isAny = (type: ProtoMessage): boolean => type.fullName === pb.AnySchema.typeName

export const isNullValue = (field: ProtoField): boolean =>
  field.enum?.fullName === pb.NullValueSchema.typeName

/** The message that an `Any` names. Undefined if the schema and its imports lack it. */
export const typeAt = (any: ProtoMessage, url: string): ProtoMessage | undefined =>
  lookUp(any.file.root, url.slice(url.lastIndexOf('/') + 1), isMessageType)

/** An `Any` holds such a message under the key `value`, and others field by field. */
export const hasOwnForm = (type: ProtoMessage): boolean =>
  isAny(type) ||
  AS_STRING.has(type.fullName) ||
  AS_JSON.has(type.fullName) ||
  WRAPPERS.has(type.fullName)
