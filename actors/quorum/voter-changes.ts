/**
 * Hosts the chart of voter changes for one epoch that this replica leads: checks the new voter, appends
 * voter sets, and turns the chart's outcomes into Kafka's errors (KIP-853).
 */
import {
  type Newcomer,
  type Outcome,
  unreported,
  type VoterChangeContext,
  type VoterRequest,
  withUpdate,
} from '../../machines/quorum/voter-changes.ts'
import { voterChange } from '../../machines/voter-change.ts'
import { ApiVersions, OWN_SOFTWARE } from '../../transport/messages/18-api-versions.ts'
import { type ErrorName, errorCodes } from '../../transport/protocol/errors.ts'
import type { ControlRecord } from '../../transport/records/control.ts'
import { invariant, present } from '../../util/invariant.ts'
import { hostChart } from '../hosting/host-chart.ts'
import { kraftVersionRecord, votersRecord } from './control-records.ts'
import { sendQuorumRequest } from './elections.ts'
import type { ReplicaStates } from './progress.ts'
import { currentVoters, defaultEndpoint, ownVoter, type RaftReplica } from './replica.ts'
import type { ReplicaKey, Voter } from './types.ts'

export type VoterChangeResult = { error: ErrorName; message: string | null }

export type VoterChanges = {
  add(voter: Newcomer, ackWhenCommitted: boolean): Promise<VoterChangeResult>
  remove(voter: ReplicaKey): Promise<VoterChangeResult>
  /** Does not wait for the commit. */
  update(voter: Voter): VoterChangeResult
  /** Raises kraft.version to 1. Does not wait for the commit. */
  upgrade(validateOnly: boolean): VoterChangeResult
  /** Call this after each fetch from another replica. */
  fetched(): void
  /** Call it with each new high watermark of this epoch. */
  committed(highWatermark: number): void
  /** Call this when the leadership ends. A waiting request gets NOT_LEADER_OR_FOLLOWER. */
  end(): void
}

type Leadership = {
  epoch: number
  progress: Pick<ReplicaStates, 'stateOf'>
  append(records: ControlRecord[]): void
}

/** Use version 4, because older ApiVersions responses omit a feature range that begins at 0. */
const API_VERSIONS_VERSION = 4

const listed = (keys: ReplicaKey[]): string =>
  keys.map(({ id, directoryId }) => `${id} (directory ${directoryId})`).join(', ')

const rejections: Record<
  Exclude<Outcome, 'done'>,
  [ErrorName, (context: VoterChangeContext) => string]
> = {
  newEpoch: ['REQUEST_TIMED_OUT', () => 'the new leader has not committed a record yet; try again'],
  busy: ['REQUEST_TIMED_OUT', () => 'another change of the voters is under way; try again'],
  static: [
    'UNSUPPORTED_VERSION',
    () => 'the voters cannot change at kraft.version 0; raise it to 1 with kafka-features first',
  ],
  duplicate: [
    'DUPLICATE_VOTER',
    ({ voters }) => `a voter has this id already; the voters are ${listed(voters)}`,
  ],
  notFound: [
    'VOTER_NOT_FOUND',
    ({ voters }) => `no voter has this id and directory; the voters are ${listed(voters)}`,
  ],
  lastVoter: ['VOTER_NOT_FOUND', () => 'the last voter cannot be removed; add another one first'],
  unreachable: [
    'REQUEST_TIMED_OUT',
    () =>
      'the new voter did not respond to ApiVersions; check that it runs as a controller, that the leader reaches it, and that its release can change voters',
  ],
  unsupported: [
    'INVALID_REQUEST',
    ({ kraftVersion }) => `the voter does not support kraft.version ${kraftVersion}`,
  ],
  lagging: [
    'REQUEST_TIMED_OUT',
    () =>
      'no observer with this id and directory has caught up with the metadata log; ' +
      'check the directory id, and try again',
  ],
  uncommitted: [
    'REQUEST_TIMED_OUT',
    () => 'the new voter set is not committed yet, but may still be; describe the quorum',
  ],
  unreported: [
    'INVALID_UPDATE_VERSION',
    ({ voters }) =>
      `Not all voters have told the leader that they support it. Start or upgrade ` +
      `controller ${unreported(voters).map(({ id }) => id)}, and try again.`,
  ],
}

const deposed: VoterChangeResult = {
  error: 'NOT_LEADER_OR_FOLLOWER',
  message: 'the leader changed, so the outcome is unknown; describe the quorum',
}

function responseOf(outcome: Outcome, context: VoterChangeContext): VoterChangeResult {
  if (outcome === 'done') return { error: 'NONE', message: null }
  const [error, explain] = rejections[outcome]
  return { error, message: explain(context) }
}

/**
 * Queries the kraft.version levels that a new voter supports. Only controllers serve ApiVersions on
 * the link, so a node that is only a broker cannot become a voter.
 */
async function kraftVersionsOf(replica: RaftReplica, { id, endpoints }: Newcomer) {
  const request = {
    clientSoftwareName: OWN_SOFTWARE,
    clientSoftwareVersion: 'unknown',
    clusterId: null,
    nodeId: -1,
  }
  const { requestTimeoutMs } = replica.config
  const address = defaultEndpoint(replica, endpoints)
  const options = { mayLackInbox: true, ...(address && { address }) }
  const version = API_VERSIONS_VERSION
  const response = await sendQuorumRequest(
    replica,
    ApiVersions,
    version,
    id,
    request,
    requestTimeoutMs,
    options,
  )
  if (response?.errorCode !== errorCodes.NONE) return undefined
  const range = response.supportedFeatures.find(({ name }) => name === 'kraft.version')
  return { min: range?.minVersion ?? 0, max: range?.maxVersion ?? 0 }
}

/**
 * Whether the new voter had the leader's whole log within the last fetch timeout. Kafka is less strict: it
 * accepts a replica that has caught up at any time, and has fetched within the last hour.
 */
function isCaughtUp(
  { clock, config }: RaftReplica,
  { progress }: Leadership,
  newcomer: ReplicaKey,
): boolean {
  const caughtUpMs = progress.stateOf(newcomer)?.lastCaughtUp?.nowMs
  return caughtUpMs !== undefined && clock.monotonic() - caughtUpMs <= config.fetchTimeoutMs
}

export function hostVoterChanges(replica: RaftReplica, leadership: Leadership): VoterChanges {
  const { self, voterSets, logger } = replica
  const { epoch } = leadership
  type Respond = (response: VoterChangeResult) => void
  let arrived: Respond | undefined
  let held: Respond | undefined
  let watched: ReplicaKey | null = null
  let awaitsCommit = true
  let hasEnded = false

  function append(before: ControlRecord[], { voters }: VoterChangeContext): void {
    awaitsCommit = true
    leadership.append([...before, votersRecord(voters)])
    logger.info({ epoch, voters: listed(voters) }, 'new voter set appended')
  }

  async function checkNewcomer(newcomer: Newcomer): Promise<void> {
    const kraftVersion = await kraftVersionsOf(replica, newcomer)
    if (hasEnded) return
    actor.send(kraftVersion ? { type: 'ApiVersions', kraftVersion } : { type: 'unreachable' })
  }

  function fetched(): void {
    if (watched !== null && isCaughtUp(replica, leadership, watched))
      actor.send({ type: 'caughtUp' })
  }

  function committed(highWatermark: number): void {
    if (hasEnded || !awaitsCommit || voterSets.inForce().offset >= highWatermark) return
    awaitsCommit = false
    actor.send({ type: 'committed' })
  }

  const resign = () => replica.send({ type: 'resign', epoch })

  const actor = hostChart(replica, voterChange, {
    actions: {
      respond: ({ context }, { outcome }) => arrived?.(responseOf(outcome, context)),
      hold: () => {
        held = arrived
      },
      respondToHeld: ({ context }, { outcome }) => held?.(responseOf(outcome, context)),
      askNewcomer: ({ context }) =>
        replica.spawn(() =>
          checkNewcomer(present(context.newcomer ?? undefined, 'a newcomer is checked')),
        ),
      watchNewcomer: ({ context }) => {
        watched = context.newcomer
        fetched()
      },
      stopChecking: () => {
        watched = null
      },
      appendVoters: ({ context }) => append([], context),
      appendVersionAndVoters: ({ context }) =>
        append([kraftVersionRecord(context.kraftVersion)], context),
      resign,
      unexpected: ({ event }) => invariant(false, 'X1: voter changes know their events', event),
    },
  }).create({
    id: `voter-change-${self.id}`,
    entity: { epoch },
    input: {
      self,
      voters: withUpdate(currentVoters(replica), ownVoter(replica)),
      kraftVersion: voterSets.kraftVersion(),
      requestTimeoutMs: replica.config.requestTimeoutMs,
    },
  })
  actor.start()

  function submit(event: VoterRequest, respond: Respond): void {
    arrived = respond
    if (hasEnded) respond(deposed)
    else actor.send(event)
  }

  function atOnce(event: VoterRequest): VoterChangeResult {
    let response = deposed
    submit(event, (given) => {
      response = given
    })
    return response
  }

  return {
    add: (voter, ackWhenCommitted) =>
      new Promise((done) => submit({ type: 'AddRaftVoter', voter, ackWhenCommitted }, done)),
    remove: (voter) => new Promise((done) => submit({ type: 'RemoveRaftVoter', voter }, done)),
    update: (voter) => atOnce({ type: 'UpdateRaftVoter', voter }),
    upgrade: (validateOnly) => atOnce({ type: 'upgrade', validateOnly }),
    fetched,
    committed,
    end() {
      hasEnded = true
      held?.(deposed)
      actor.stop()
    },
  }
}
