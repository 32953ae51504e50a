/** The calls of a Schema Registry's REST API. The responses of any server are checked before use. */
import * as v from 'valibot'
import { UserError } from '../../../util/user-error.ts'
import { type SchemaType, schemaTypes } from '../../schema-formats/model/schema.ts'
import { plainRejection } from './messages.ts'
import type { RegistryRequest, SendToRegistry } from './rest.ts'

export type ClientReference = { name: string; subject: string; version: number }
export type SchemaText = { schema: string; schemaType: SchemaType; references: ClientReference[] }
export type SubjectVersion = SchemaText & { subject: string; version: number; id: number }
export type VersionOrLatest = number | 'latest'

export class RegistryClientError extends UserError {
  readonly status: number
  /** Confluent's `error_code`, such as 40401. */
  readonly errorCode: number
  constructor(message: string, status: number, errorCode: number) {
    super(message)
    this.status = status
    this.errorCode = errorCode
  }
}

export const unlessMissing = <T>(response: Promise<T>): Promise<T | undefined> =>
  response.catch((why: unknown) => {
    if (why instanceof RegistryClientError && why.status === 404) return undefined
    throw why
  })

const place = { subject: v.string(), version: v.number() }
const text = {
  schema: v.string(),
  schemaType: v.nullish(v.picklist(schemaTypes), 'AVRO'),
  references: v.nullish(v.array(v.object({ name: v.string(), ...place })), () => []),
}
const responses = {
  // Loose, so that rules and metadata reach the user.
  version: v.looseObject({ ...place, id: v.number(), ...text }),
  schema: v.object({ subject: v.nullish(v.string()), ...text }),
  places: v.array(v.object(place)),
  contexts: v.array(v.object({ context: v.string(), id: v.nullish(v.number()) })),
  names: v.array(v.string()),
  numbers: v.array(v.number()),
  id: v.object({ id: v.number() }),
  verdict: v.object({ is_compatible: v.boolean(), messages: v.nullish(v.array(v.string())) }),
  config: v.object({
    compatibilityLevel: v.nullish(v.string()),
    compatibilityPolicy: v.nullish(v.string()),
  }),
  error: v.object({ error_code: v.optional(v.number()), message: v.string() }),
}

function pathOf(parts: readonly (string | number)[], query: Record<string, unknown> = {}): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== false)
  const search = given.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`)
  return `/${parts.map(encodeURIComponent).join('/')}${search.length > 0 ? '?' : ''}${search.join('&')}`
}

/** Old registries know only Avro, and reject the fields that came later. */
const bodyOf = ({ schema, schemaType, references }: SchemaText) => ({
  schema,
  ...(schemaType === 'AVRO' ? {} : { schemaType }),
  ...(references.length === 0 ? {} : { references }),
})

const callerOf =
  (ask: SendToRegistry) =>
  async <S extends v.GenericSchema>(
    shape: S,
    method: RegistryRequest['method'],
    path: string,
    body?: unknown,
  ): Promise<v.InferOutput<S>> => {
    const response = await ask(body === undefined ? { method, path } : { method, path, body })
    const { status } = response
    const isOk = status >= 200 && status < 300
    const parsed = isOk ? v.safeParse(shape, response.body) : undefined
    if (parsed?.success) return parsed.output
    if (isOk || !v.is(responses.error, response.body)) {
      const problem = `the response to ${method} ${path} (HTTP ${status}) is not one of a Schema Registry`
      throw new RegistryClientError(problem, status, status)
    }
    const { message, error_code: code = status } = response.body
    throw new RegistryClientError(`${plainRejection(message)} (error ${code})`, status, code)
  }

export type RegistryClient = ReturnType<typeof registryClient>

/** Each call throws a RegistryClientError if the registry rejects it. */
export function registryClient(ask: SendToRegistry) {
  const call = callerOf(ask)
  const get = <S extends v.GenericSchema>(shape: S, ...path: Parameters<typeof pathOf>) =>
    call(shape, 'GET', pathOf(...path))
  const config = (subject?: string) => (subject === undefined ? ['config'] : ['config', subject])
  return {
    /** @param query - the prefix `:*:` stands for all contexts */
    subjects: (query: { subjectPrefix?: string; deleted?: boolean } = {}) =>
      get(responses.names, ['subjects'], query),
    versions: (subject: string, deleted = false) =>
      get(responses.numbers, ['subjects', subject, 'versions'], { deleted }),
    version: (
      subject: string,
      version: VersionOrLatest,
      deleted = false,
    ): Promise<SubjectVersion> =>
      get(responses.version, ['subjects', subject, 'versions', version], { deleted }),
    /** @param subject - selects the context */
    byId: (id: number, subject?: string) =>
      get(responses.schema, ['schemas', 'ids', id], { subject }),
    byGuid: (guid: string) => get(responses.schema, ['schemas', 'guids', guid]),
    versionsOfId: (id: number, subject?: string, deleted = false) =>
      get(responses.places, ['schemas', 'ids', id, 'versions'], { subject, deleted }),
    contextsOfGuid: (guid: string) => get(responses.contexts, ['schemas', 'guids', guid, 'ids']),
    /** The version of the subject that has this schema. */
    find: (
      subject: string,
      schema: SchemaText,
      query: { normalize?: boolean; deleted?: boolean } = {},
    ) => call(responses.version, 'POST', pathOf(['subjects', subject], query), bodyOf(schema)),
    async register(subject: string, schema: SchemaText, query: { normalize?: boolean } = {}) {
      const path = pathOf(['subjects', subject, 'versions'], query)
      return (await call(responses.id, 'POST', path, bodyOf(schema))).id
    },
    /** @param version - absent: the versions that the subject's level names, as on registering */
    async check(subject: string, schema: SchemaText, version?: VersionOrLatest) {
      const parts = [
        'compatibility',
        'subjects',
        subject,
        'versions',
        ...(version ? [version] : []),
      ]
      const path = pathOf(parts, { verbose: true })
      const verdict = await call(responses.verdict, 'POST', path, bodyOf(schema))
      return { isCompatible: verdict.is_compatible, messages: verdict.messages ?? [] }
    },
    /** @returns the level of the registry, or that of a subject if it has its own */
    level: async (subject?: string): Promise<string | undefined> =>
      (await unlessMissing(get(responses.config, config(subject))))?.compatibilityLevel ??
      undefined,
    /** The settings of a subject, or else those that it inherits. */
    effectiveConfig: (subject: string) =>
      get(responses.config, config(subject), { defaultToGlobal: true }),
    setLevel: (subject: string | undefined, compatibility: string) =>
      call(v.unknown(), 'PUT', pathOf(config(subject)), { compatibility }),
    deleteConfig: (subject?: string) => call(v.unknown(), 'DELETE', pathOf(config(subject))),
    /** @param version - absent: the whole subject @returns the deleted versions */
    async delete(subject: string, version?: VersionOrLatest, permanent = false): Promise<number[]> {
      const parts = ['subjects', subject, ...(version ? ['versions', version] : [])]
      const shape = v.union([v.number(), responses.numbers])
      return [await call(shape, 'DELETE', pathOf(parts, { permanent }))].flat()
    },
  }
}
