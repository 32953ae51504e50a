import { checkNewSchema, whyIncompatible } from '../decisions/compatibility.ts'
import { LATEST_VERSION, noSubject, noVersion, versionAt } from '../decisions/decision.ts'
import { deleteSubject, deleteVersion } from '../decisions/delete.ts'
import { canonicalOf, lookUpSchema, type SubmittedSchema } from '../decisions/lookup.ts'
import { invalidSchema } from '../decisions/parser.ts'
import {
  alreadyRegistered,
  decideRegistration,
  type SchemaRegistration,
} from '../decisions/register.ts'
import { RegistryError, rejectCall } from '../model/errors.ts'
import { integerField, listField, textField } from '../model/fields.ts'
import { ANY_CONTEXT, fitsPrefix, qualifiedSubject } from '../model/subjects.ts'
import { schemaContentOf } from '../state/content.ts'
import { configIn } from '../state/settings.ts'
import { referencedSubject, type StoredVersion } from '../state/versions.ts'
import {
  inAllContexts,
  isSet,
  pageOf,
  type RegistryCall,
  type Routes,
  reading,
  subjectInPath,
  versionOf,
} from './call.ts'
import { schemaInFormat, schemaResponse, versionResponse } from './responses.ts'

function readableSubject(call: RegistryCall): string {
  const subject = subjectInPath(call)
  call.access.demandRead(subject)
  return subject
}

function offerOf(call: RegistryCall, subject: string): SubmittedSchema {
  const { state, body, access: rights } = call
  if (typeof body.schema === 'object' && body.schema !== null) {
    invalidSchema('the field "schema" must be a string; apply JSON.stringify to the schema')
  }
  const content = schemaContentOf(body)
  // Whoever may read a subject may also read its references, so the writer needs that permission.
  for (const each of content.references) rights.demandRead(referencedSubject(each, subject))
  const normalize = isSet(call, 'normalize') || configIn(state, subject).normalize === true
  return { subject, content, normalize }
}

function registrationOf(call: RegistryCall): SchemaRegistration {
  const id = integerField(call.body.id, 'id') ?? -1
  const version = integerField(call.body.version, 'version') ?? 0
  if (version < LATEST_VERSION) rejectCall('INVALID_VERSION', `${version} is not a version.`)
  // A tag may decide whether a field is encrypted, so it must not get lost silently.
  for (const field of ['schemaTagsToAdd', 'schemaTagsToRemove']) {
    if (!listField(call.body[field], field)?.length) continue
    invalidSchema(
      `${field} is not supported; write the tags into the schema, or into metadata.tags`,
    )
  }
  return {
    ...offerOf(call, subjectInPath(call)),
    // Some clients send 0 for "no id".
    id: id > 0 ? id : undefined,
    guid: textField(call.body.guid, 'guid'),
    version,
    force: isSet(call, 'force'),
  }
}

async function registerSchema(call: RegistryCall) {
  const known = await call.read(() => {
    const request = registrationOf(call)
    return call.access.mayRead(request.subject) ? alreadyRegistered(call, request) : undefined
  })
  const found =
    known ??
    (await call.write(() => {
      const request = registrationOf(call)
      call.access.demandRegister(request.subject)
      if (request.force) call.access.demandAll('skip the check of compatibility')
      if (request.id !== undefined) call.access.demandAll('import schemas')
      return decideRegistration(call, request)
    }))
  const { id, version, metadata, ruleSet } = found
  // Java's serializers run the rules of this response, also in releases that do not ask for new fields.
  return call.takesNewFields || metadata || ruleSet
    ? { id, version, ...(await schemaResponse(call, found)) }
    : { id }
}

function noSchema(call: RegistryCall, subject: string): never {
  if (call.state.versions.of(subject, isSet(call, 'deleted')).length === 0) noSubject(subject)
  rejectCall('SCHEMA_NOT_FOUND', 'Schema not found')
}

async function findSchema(call: RegistryCall) {
  const subject = readableSubject(call)
  const withDeleted = isSet(call, 'deleted')
  for (const each of inAllContexts(call, subject).filter(call.access.mayRead)) {
    const versions = call.state.versions.of(each, withDeleted)
    if (versions.length === 0) continue
    const offer = offerOf(call, each)
    if (offer.content.schema.trim() === '') break
    const found = await lookUpSchema(call, offer, versions).catch(
      // The references of the request may not exist in another context.
      (why) => (each !== subject && why instanceof RegistryError ? undefined : Promise.reject(why)),
    )
    if (found !== undefined) return versionResponse(call, found)
  }
  return noSchema(call, subject)
}

function findByMetadata(call: RegistryCall) {
  const subject = readableSubject(call)
  const values = call.query.getAll('value')
  const wanted = call.query.getAll('key').slice(0, values.length)
  const found = call.state.versions
    .of(subject, isSet(call, 'deleted'))
    .findLast(({ metadata }) =>
      wanted.every((key, at) => metadata?.properties?.[key] === values[at]),
    )
  return versionResponse(call, found ?? noSchema(call, subject))
}

function versionIn(call: RegistryCall, withDeleted = isSet(call, 'deleted')): StoredVersion {
  const version = versionOf(call)
  const named = readableSubject(call)
  for (const subject of inAllContexts(call, named)) {
    const found = versionAt(call.state, { subject, version }, withDeleted)
    if (found !== undefined && call.access.mayRead(subject)) return found
  }
  return noVersion(call.state, { subject: named, version }, withDeleted)
}

function listSubjects(call: RegistryCall): string[] {
  const { state, query, context, access: rights } = call
  const given = query.get('subjectPrefix') ?? (context === undefined ? ANY_CONTEXT : '')
  const prefix = qualifiedSubject(given, context)
  const isListed = (subject: string): boolean => {
    const isLive = state.versions.of(subject).length > 0
    return isSet(call, 'deletedOnly') ? !isLive : isLive || isSet(call, 'deleted')
  }
  const all = state.versions.subjects().filter((each) => fitsPrefix(each, prefix))
  return pageOf(call, all.filter(isListed).filter(rights.mayRead))
}

function listVersions(call: RegistryCall): number[] {
  const subject = readableSubject(call)
  const [isOnly, asNegative] = [isSet(call, 'deletedOnly'), isSet(call, 'deletedAsNegative')]
  const all = call.state.versions.of(subject, isOnly || asNegative || isSet(call, 'deleted'))
  if (all.length === 0) noSubject(subject)
  const listed = isOnly && !asNegative ? all.filter(({ deleted }) => deleted) : all
  return pageOf(call, listed).map(({ version, deleted }) =>
    asNegative && deleted ? -version : version,
  )
}

function listReferrers(call: RegistryCall): number[] {
  const ids = call.state.versions
    .referringTo(versionIn(call, true))
    .filter(
      ({ deleted, subject }) =>
        (!deleted || isSet(call, 'deleted')) && call.access.mayRead(subject),
    )
    .map(({ id }) => id)
  return pageOf(
    call,
    [...new Set(ids)].sort((a, b) => a - b),
  )
}

/** A subject without versions is compatible with everything, also if the path says `latest`. */
function versionsToCheck(call: RegistryCall, subject: string): StoredVersion[] {
  if (call.params.version === undefined) return call.state.versions.of(subject)
  const version = versionOf(call)
  const found = versionAt(call.state, { subject, version })
  if (found !== undefined) return [found]
  return version === LATEST_VERSION
    ? []
    : rejectCall('VERSION_NOT_FOUND', `Version ${version} not found.`)
}

async function checkCompatibility(call: RegistryCall) {
  const subject = readableSubject(call)
  const earlier = versionsToCheck(call, subject)
  const isVerbose = isSet(call, 'verbose')
  const config = configIn(call.state, subject)
  const offer = offerOf(call, subject)
  const messages = await canonicalOf(call, offer)
    .then((candidate) => {
      checkNewSchema(call, candidate, config)
      return whyIncompatible(call.parse, candidate, earlier, config)
    })
    .catch((why) =>
      isVerbose && why instanceof RegistryError ? [why.message] : Promise.reject(why),
    )
  return { is_compatible: messages.length === 0, ...(isVerbose && { messages }) }
}

export const subjectRoutes: Routes = {
  'GET /subjects': reading(listSubjects),
  'POST /subjects/{subject}': reading(findSchema),
  'DELETE /subjects/{subject}'(call) {
    call.access.demandAll('delete subjects')
    return call.write(() =>
      deleteSubject(call.state, subjectInPath(call), isSet(call, 'permanent')),
    )
  },
  'GET /subjects/{subject}/metadata': reading(findByMetadata),
  'GET /subjects/{subject}/versions': reading(listVersions),
  'POST /subjects/{subject}/versions': registerSchema,
  'GET /subjects/{subject}/versions/{version}': reading((call) =>
    versionResponse(call, versionIn(call)),
  ),
  'DELETE /subjects/{subject}/versions/{version}'(call) {
    call.access.demandAll('delete versions')
    const version = versionOf(call)
    return call.write(() =>
      deleteVersion(
        call.state,
        { subject: subjectInPath(call), version },
        isSet(call, 'permanent'),
      ),
    )
  },
  'GET /subjects/{subject}/versions/{version}/schema': reading((call) =>
    schemaInFormat(call, versionIn(call)),
  ),
  'GET /subjects/{subject}/versions/{version}/referencedby': reading(listReferrers),
  'POST /compatibility/subjects/{subject}/versions': reading(checkCompatibility),
  'POST /compatibility/subjects/{subject}/versions/{version}': reading(checkCompatibility),
}
