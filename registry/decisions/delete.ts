/** A soft delete hides a version, but its id still resolves. A permanent delete may follow. */

import type { SchemaRecord } from '../log/batch.ts'
import { rejectCall } from '../model/errors.ts'
import { inContext, isWithin } from '../model/subjects.ts'
import { contextRecord, keys, schemaRecordOf } from '../state/records.ts'
import { type RegistryState, removalOf, tombstonesOf } from '../state/state.ts'
import type { StoredVersion } from '../state/versions.ts'
import {
  checkWritable,
  LATEST_VERSION,
  noSubject,
  noVersion,
  type RegistryDecision,
  versionAt,
} from './decision.ts'

/** A soft-deleted schema still needs its references, since its id resolves. */
function checkUnreferenced(
  { versions }: RegistryState,
  going: readonly StoredVersion[],
  isPermanent: boolean,
) {
  const all = new Set(going)
  for (const version of going) {
    const from = versions
      .referringTo(version)
      .find((each) => !all.has(each) && (isPermanent || !each.deleted))
    if (from === undefined) continue
    rejectCall(
      'STILL_REFERENCED',
      `Version ${from.version} of subject '${from.subject}' refers to version ${version.version} of subject '${version.subject}'. Delete the former${isPermanent ? ' permanently' : ''} first.`,
    )
  }
}

/** The newest goes first, since it may refer to older ones. */
export function removalOfVersions(
  state: RegistryState,
  going: readonly StoredVersion[],
): SchemaRecord[] {
  checkUnreferenced(state, going, true)
  return tombstonesOf(state, going.toReversed())
}

const removalOfSettings = (state: RegistryState, scope: string): SchemaRecord[] => [
  ...(state.configs.has(scope) ? removalOf(state, keys.config(scope)) : []),
  ...(state.modes.has(scope) ? removalOf(state, keys.mode(scope)) : []),
]

export function deleteVersion(
  state: RegistryState,
  wanted: { subject: string; version: number },
  isPermanent: boolean,
): RegistryDecision<number> {
  const { subject } = wanted
  const all = state.versions.of(subject, true)
  const isNewest = isPermanent && wanted.version === LATEST_VERSION
  const found =
    (isNewest ? all.at(-1) : versionAt(state, wanted, true)) ?? noVersion(state, wanted, true)
  const { version } = found
  const named = `Version ${version} of subject '${subject}'`
  if (found.deleted && !isPermanent) {
    rejectCall(
      'VERSION_SOFT_DELETED',
      `${named} is soft-deleted. Add ?permanent=true to remove it.`,
    )
  }
  checkWritable(state, subject)
  checkUnreferenced(state, [found], isPermanent)
  if (!isPermanent) {
    const record = schemaRecordOf(keys.schema(subject, version), { ...found.stored, deleted: true })
    return { records: [record], result: version }
  }
  if (!found.deleted) {
    rejectCall(
      'VERSION_NOT_SOFT_DELETED',
      `${named} must be deleted without ?permanent=true first.`,
    )
  }
  const settings = all.length === 1 ? removalOfSettings(state, subject) : []
  return { records: [...removalOfVersions(state, [found]), ...settings], result: version }
}

export function deleteSubject(
  state: RegistryState,
  subject: string,
  isPermanent: boolean,
): RegistryDecision<number[]> {
  const [all, live] = [state.versions.of(subject, true), state.versions.of(subject)]
  const newest = all.at(-1) ?? noSubject(subject)
  const named = `Subject '${subject}'`
  if (live.length === 0 && !isPermanent) {
    rejectCall(
      'SUBJECT_SOFT_DELETED',
      `${named} is soft-deleted. Add ?permanent=true to remove it.`,
    )
  }
  checkWritable(state, subject)
  if (!isPermanent) {
    checkUnreferenced(state, live, false)
    // It replaces the previous record of this key, so it must cover the versions of that one, too.
    const record = schemaRecordOf(keys.deleteSubject(subject), { subject, version: newest.version })
    return { records: [record], result: live.map(({ version }) => version) }
  }
  if (live.length > 0) {
    rejectCall(
      'SUBJECT_NOT_SOFT_DELETED',
      `${named} must be deleted without ?permanent=true first.`,
    )
  }
  return {
    records: [
      ...removalOfVersions(state, all),
      ...removalOf(state, keys.deleteSubject(subject)),
      ...removalOfSettings(state, subject),
    ],
    result: all.map(({ version }) => version),
  }
}

export function deleteContext(state: RegistryState, context: string): RegistryDecision<undefined> {
  const inside = state.versions.subjects().find((each) => isWithin(each, inContext(context)))
  if (inside !== undefined) {
    rejectCall(
      'CONTEXT_NOT_EMPTY',
      `Delete all subjects of ${context} permanently first, such as '${inside}'.`,
    )
  }
  const records = state.contexts.has(context) ? removalOf(state, keys.context(context)) : []
  return { records, result: undefined }
}

/** A batch must stay below Kafka's limit, also with the longest subjects. */
const REMOVALS_MAX = 100

/** The value of each key in `_schemas`. */
export type RegistryContents = ReadonlyMap<string, SchemaRecord['value']>

export function contentsOf({
  versions,
  configs,
  modes,
  contexts,
}: RegistryState): RegistryContents {
  const records = [
    ...Array.from(contexts, contextRecord),
    ...versions
      .all()
      .map(({ subject, version, stored, deleted }) =>
        schemaRecordOf(keys.schema(subject, version), { ...stored, deleted }),
      ),
    ...Array.from(configs, ([scope, { stored }]) => schemaRecordOf(keys.config(scope), stored)),
    ...Array.from(modes, ([scope, mode]) =>
      schemaRecordOf(keys.mode(scope), { subject: scope || null, mode }),
    ),
  ]
  return new Map(records.map(({ key, value }) => [key, value]))
}

/** Writes back a kept record that was changed or deleted. Each goes alone, because a schema may be large. */
function restorationOfOne(state: RegistryState, kept: RegistryContents): RegistryDecision<boolean> {
  const now = contentsOf(state)
  const [first, second] = [...kept].filter(([key, value]) => now.get(key) !== value)
  return {
    records: first ? [{ key: first[0], value: first[1] }] : [],
    result: second === undefined,
  }
}

/** The next step of `reset()`. Its result is true if it is the last step. */
export function removalOfSome(
  state: RegistryState,
  kept: RegistryContents,
): RegistryDecision<boolean> {
  const { versions, configs, modes, contexts } = state
  const all = versions.all().filter(({ subject, version, id }) => {
    const value = kept.get(keys.schema(subject, version))
    return !value || JSON.parse(value).id !== id
  })
  const others = [
    ...Array.from(configs.keys(), keys.config),
    ...Array.from(modes.keys(), keys.mode),
    ...Array.from(contexts, keys.context),
  ].filter((key) => !kept.has(key))
  if (all.length + others.length === 0) return restorationOfOne(state, kept)
  const going = all.slice(0, REMOVALS_MAX)
  // Some versions may have been added since the reset began. Keeping one twice is harmless.
  for (const each of going) state.former.keep(each, versions)
  const removals = others.slice(0, REMOVALS_MAX).flatMap((key) => removalOf(state, key))
  return {
    records: [...tombstonesOf(state, going), ...removals],
    result: kept.size === 0 && Math.max(all.length, others.length) <= REMOVALS_MAX,
  }
}
