/** The effects of the sync phase: store the leader's assignment, then answer all members (G1). */
import { type ErrorName, KafkaError } from '../../../../transport/protocol/errors.ts'
import type { Environment, GroupScope, SyncCall } from './environment.ts'
import { type Group, type Member, NO_BYTES, type SyncOutcome } from './members.ts'
import { groupRecord } from './records.ts'

export function parkSync(_: Environment, __: GroupScope, { member, respond }: SyncCall): void {
  member.sync?.(syncError('REBALANCE_IN_PROGRESS'))
  member.sync = respond
  member.synced = true
}

/** Omitted members get an empty assignment; unknown ones are ignored. */
export function storeAssignment(env: Environment, scope: GroupScope, call: SyncCall): void {
  const { shard, group } = scope
  const { generationId } = group
  const assignments = new Map<string, Buffer>()
  for (const memberId of group.members.keys()) {
    assignments.set(memberId, call.assignments.get(memberId) ?? NO_BYTES)
  }
  group.storing = assignments
  const done = (error: ErrorName) =>
    env.sendEvent(
      scope,
      error === 'NONE'
        ? { type: 'assignmentStored', generationId }
        : { type: 'assignmentFailed', generationId, error },
    )
  try {
    shard.log.write({ records: [groupRecord(group, assignments)], done })
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    done(error.code)
  }
}

export function answerSync(env: Environment, { group }: GroupScope, call: SyncCall): void {
  call.member.synced = true
  env.sessions.renew(group, call.member)
  call.respond(syncOutcome(group, call.member))
}

export function answerSyncs(env: Environment, { group }: GroupScope): void {
  for (const member of group.members.values()) {
    member.assignment = group.storing?.get(member.memberId) ?? NO_BYTES
    settleSync(env, group, member, syncOutcome(group, member))
  }
  group.storing = null
}

export function refuseSyncs(env: Environment, { group }: GroupScope, error: ErrorName): void {
  group.storing = null
  // Members have no assignment if the generation was never completed. Those of a completed one are
  // shown until the next.
  const hasParts = group.state === 'Stable'
  for (const member of group.members.values()) {
    if (!hasParts) member.assignment = NO_BYTES
    settleSync(env, group, member, syncError(error))
  }
}

function settleSync(env: Environment, group: Group, member: Member, outcome: SyncOutcome): void {
  const { sync } = member
  if (sync === null) return
  member.sync = null
  env.sessions.renew(group, member)
  sync(outcome)
}

export function dropUnsynced(env: Environment, scope: GroupScope): void {
  for (const member of [...scope.group.members.values()]) {
    if (!member.synced) dropLate(env, scope, member)
  }
}

/** Removes a member that has missed the rebalance timeout. */
export function dropLate(env: Environment, scope: GroupScope, member: Member): void {
  const { groupId } = scope.group
  env.evict(scope, member)
  env.onEviction?.({ groupId, member, missed: 'rebalance', timeoutMs: member.rebalanceTimeoutMs })
}

/** The last member left. The new generation is stored, but no client waits for it. */
export function storeEmpty(
  env: Environment,
  { shard, group }: GroupScope,
  generationId: number,
): void {
  group.generationId = generationId
  group.protocolName = null
  group.stateTimestampMs = env.clock.now()
  const { groupId } = group
  const failed = (error: ErrorName) => {
    if (error !== 'NONE') env.log.warn({ groupId, error }, 'the empty group was not stored')
  }
  try {
    shard.log.write({ records: [groupRecord(group, new Map())], done: failed })
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    failed(error.code)
  }
}

const syncOutcome = (group: Group, member: Member): SyncOutcome => ({
  error: 'NONE',
  protocolType: group.protocolType,
  protocolName: group.protocolName,
  assignment: member.assignment,
})

export const syncError = (error: ErrorName): SyncOutcome => ({
  error,
  protocolType: null,
  protocolName: null,
  assignment: NO_BYTES,
})
