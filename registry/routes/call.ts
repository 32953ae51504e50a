/** The argument of a route's handler, which reads the parameters of a request. */
import { INT32_MAX } from '../../util/shape.ts'
import type { SubjectAccess } from '../decisions/authorization.ts'
import { LATEST_VERSION, type RegistryDecision } from '../decisions/decision.ts'
import type { Registry } from '../decisions/lookup.ts'
import type { ReservedIds } from '../log/reserved-ids.ts'
import { rejectCall } from '../model/errors.ts'
import { integerField, type JsonFields } from '../model/fields.ts'
import { contextOf, DEFAULT_CONTEXT, inContext, qualifiedSubject } from '../model/subjects.ts'
import type { RegistryState } from '../state/state.ts'

export type RegistryCall = Registry & {
  /** The segments of the path that the route names in braces. An `id` may be a GUID. */
  params: Partial<Record<'subject' | 'version' | 'id' | 'context', string>>
  /** From the prefix `/contexts/NAME` of the path. */
  context: string | undefined
  query: URLSearchParams
  body: JsonFields
  access: SubjectAccess
  ids: ReservedIds
  clusterId: string | undefined
  /** Old clients reject responses with unknown fields. */
  takesNewFields: boolean
  /**
   * Runs `look` on the current state. @param isLasting - its result never changes, so an old state
   * will do
   */
  read<T>(look: () => T | Promise<T>, isLasting?: boolean): Promise<T>
  /** `decide` runs again if another node has written first. */
  write<T>(decide: () => RegistryDecision<T> | Promise<RegistryDecision<T>>): Promise<T>
}

/** By method and path, such as `GET /subjects/{subject}`. A handler returns the body of the response. */
export type Routes = Record<string, (call: RegistryCall) => unknown>

export const reading =
  (look: (call: RegistryCall) => unknown, isLasting = false) =>
  (call: RegistryCall) =>
    call.read(() => look(call), isLasting)

export const isSet = ({ query }: RegistryCall, name: string): boolean =>
  query.get(name)?.toLowerCase() === 'true'

/** The subject or the context in the path, for its config and its mode. */
export const scopeOf = ({ params, context }: RegistryCall): string =>
  qualifiedSubject(params.subject ?? '', context)

/** An alias of an alias is not followed. */
export function behindAlias({ configs }: RegistryState, subject: string): string {
  const alias = subject && configs.get(subject)?.config.alias
  return alias ? qualifiedSubject(alias, contextOf(subject)) : subject
}

export const subjectInPath = (call: RegistryCall): string => behindAlias(call.state, scopeOf(call))

/** A subject that names no context is also looked for in all other contexts. */
export function inAllContexts({ state }: RegistryCall, subject: string): string[] {
  if (contextOf(subject) !== DEFAULT_CONTEXT) return [subject]
  return [subject, ...[...state.contexts].sort().map((context) => inContext(context, subject))]
}

export function versionOf({ params: { version: text = '' } }: RegistryCall): number {
  if (/^(latest|-1)$/i.test(text.trim())) return LATEST_VERSION
  if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= INT32_MAX) return Number(text)
  rejectCall('INVALID_VERSION', `'${text}' is not a version. Give 1 to ${INT32_MAX}, or latest.`)
}

/** Applies the parameters `offset` and `limit`. */
export function pageOf<T>({ query }: RegistryCall, all: readonly T[], most = INT32_MAX): T[] {
  const offset = Math.max(0, integerField(query.get('offset') || null, 'offset') ?? 0)
  const limit = integerField(query.get('limit') || null, 'limit') ?? 0
  return all.slice(offset, offset + (limit > 0 ? Math.min(limit, most) : most))
}
