/**
 * Keeps the latest denials, throttles and injected faults of a broker. It runs from the start on,
 * because a client that is refused often ends before somebody opens the console.
 */

import { rangeBits } from '../../../../actors/common/addresses.ts'
import type { Obstacle } from '../../../../actors/common/obstacle.ts'
import { patternTypes, permissionTypes, WILDCARD } from '../../../../actors/metadata/acls.ts'
import { matchesOf } from '../../../../actors/quota/precedence.ts'
import {
  operationCodes,
  partsOf,
  resources,
} from '../../../../actors/security/authorizer/rights.ts'
import { hostOf } from '../../../client/group-members.ts'
import type { Answering, Observed, Recorder } from '../../common/observed.ts'
import type { DenialFacts, DenyRule, FaultFacts, ThrottleFacts } from '../../model/groups.ts'

type Client = { principal: string; clientAddress: string; clientId: string }
type Kept<Kind = Obstacle['kind']> = Extract<Obstacle, { kind: Kind }> & {
  client: Client
  atMs: number
}

/** Each kind has this limit, so that many throttles do not push a denial out. */
const KEPT_MAX = 200
const DENIAL_KEPT_MS = 15 * 60_000
/** A throttled client reads for a moment between two pauses. */
const BETWEEN_PAUSES_MS = 3_000
/** Clients choose their ids and the names, and one can have 32 KB. */
const KEY_LENGTH_MAX = 1_000

const consumerRights = ['Group:Read', 'Group:Describe', 'Topic:Read', 'Topic:Describe'] as const

const kept = new WeakMap<Observed, Record<Obstacle['kind'], Map<string, Kept>>>()

function subjectOf(obstacle: Obstacle): string | undefined {
  if (obstacle.kind === 'throttle') return obstacle.quota
  if (obstacle.kind === 'fault') return `${obstacle.api} ${obstacle.groups} ${obstacle.topic}`
  const isOfConsumer = consumerRights.some((right) => right === obstacle.right)
  return isOfConsumer ? `${obstacle.right} ${obstacle.name}` : undefined
}

export const recordObstacles: Recorder = (observed) => {
  const buffers = { denial: new Map(), throttle: new Map(), fault: new Map() }
  kept.set(observed, buffers)
  return observed.obstacles.listen((obstacle) => {
    const { principal, clientAddress, clientId } = obstacle.client
    const subject = subjectOf(obstacle)
    const key = `${principal} ${clientAddress} ${clientId} ${subject}`
    if (subject === undefined || clientId === undefined || key.length > KEY_LENGTH_MAX) return
    const buffer = buffers[obstacle.kind]
    // The reported client may refer to its connection, so it is copied.
    const client = { principal, clientAddress, clientId: clientId ?? '' }
    buffer.delete(key)
    buffer.set(key, { ...obstacle, client, atMs: observed.clock.now() })
    if (buffer.size > KEPT_MAX) buffer.delete(buffer.keys().next().value)
  })
}

const metBy = ({ clock }: Observed, { client, atMs }: Kept) => ({
  principal: client.principal,
  clientId: client.clientId,
  host: hostOf(client.clientAddress),
  agoMs: clock.now() - atMs,
})

/** An ACL that denies the right. Granting it would not help while that exists. */
function ruleAgainst({ loader }: Observed, denial: Omit<DenialFacts, 'rule'>): DenyRule | null {
  const { principal, host, resource, name } = denial
  const acls = loader.image().acls()
  const covering = [principal, `User:${WILDCARD}`].flatMap((each) =>
    acls.covering(each, resources[resource].code, name),
  )
  for (const [operation, code] of Object.entries(operationCodes)) {
    if (operation !== denial.operation && operation !== 'All') continue
    const { acl } =
      covering.find(
        (entry) =>
          entry.permissionType === permissionTypes.deny &&
          entry.operation === code &&
          entry.range !== undefined &&
          (rangeBits(host) ?? '').startsWith(entry.range),
      ) ?? {}
    if (acl === undefined) continue
    const isPrefixed = acl.patternType === patternTypes.prefixed
    return {
      principal: acl.principal,
      host: acl.host,
      operation,
      name: acl.resourceName,
      isPrefixed,
    }
  }
  return null
}

function denialOf(observed: Observed, denial: Kept<'denial'>): DenialFacts[] {
  const met = metBy(observed, denial)
  const right = consumerRights.find((each) => each === denial.right)
  if (right === undefined || met.agoMs > DENIAL_KEPT_MS) return []
  if (observed.authorizer?.allows(denial.client, right, denial.name)) return []
  const [resource, operation] = partsOf(right)
  const facts = {
    ...met,
    resource: resource === 'Group' ? resource : 'Topic',
    operation,
    name: denial.name,
  } as const
  return [{ ...facts, rule: ruleAgainst(observed, facts) }]
}

function throttleOf(observed: Observed, throttle: Kept<'throttle'>): ThrottleFacts[] {
  const { quota, throttleMs, client } = throttle
  const met = metBy(observed, throttle)
  if (met.agoMs > throttleMs + BETWEEN_PAUSES_MS) return []
  const quotas = observed.loader.image().quotas()
  const match = matchesOf(quotas, client).find(({ values }) => values.has(quota))
  const row = match && [...quotas.clients.values()].find(({ values }) => values === match.values)
  if (row === undefined && met.agoMs > throttleMs) return []
  const limit = row ? { value: row.values.get(quota) ?? 0, entity: row.entity } : null
  return [{ ...met, quota, throttleMs, limit }]
}

function faultOf(observed: Observed, fault: Kept<'fault'>): FaultFacts[] {
  const { api, groups, topic = null, effect } = fault
  return fault.lasts() ? [{ ...metBy(observed, fault), api, groups, topic, effect }] : []
}

export const obstaclesOf: Answering<'obstacles'> = (observed) => {
  const all = Object.values(kept.get(observed) ?? {}).flatMap((buffer) => [...buffer.values()])
  return {
    denials: all.flatMap((one) => (one.kind === 'denial' ? denialOf(observed, one) : [])),
    throttles: all.flatMap((one) => (one.kind === 'throttle' ? throttleOf(observed, one) : [])),
    faults: all.flatMap((one) => (one.kind === 'fault' ? faultOf(observed, one) : [])),
  }
}
