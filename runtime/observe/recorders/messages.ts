/**
 * Records the requests of a node to others. People open the page after an election, so rare and failed
 * messages are always recorded. Fetches and heartbeats that succeed are recorded only while somebody
 * watches. All are sampled if there are too many.
 */
import type { Message } from '../../../actors/requests/messages.ts'
import type { Request } from '../../../transport/protocol/api.ts'
import type { Envelope } from '../../../transport/schemas/58-envelope.ts'
import { shownFields } from '../common/fields.ts'
import type { Observed, Recorder } from '../common/observed.ts'
import { FREQUENT_MESSAGES } from '../model/events.ts'

const electionApis: readonly string[] = ['Vote', 'BeginQuorumEpoch', 'EndQuorumEpoch']

/** For each API and receiver: this many messages in a row, and then one for each interval. */
type Allowance = { burst: number; intervalMs: number }

const allowances = {
  rare: { burst: 100, intervalMs: 100 },
  frequent: { burst: 20, intervalMs: 200 },
  failed: { burst: 5, intervalMs: 1_000 },
}

/** Tells whether a message may be recorded. */
function createSampler({ burst, intervalMs }: Allowance): (message: Message) => boolean {
  const dueAt = new Map<string, Map<number, number>>()
  return ({ api, to, sentAt }) => {
    const ofApi = dueAt.get(api.name) ?? new Map<number, number>()
    const due = Math.max(ofApi.get(to) ?? sentAt, sentAt)
    if (due - sentAt >= burst * intervalMs) return false
    dueAt.set(api.name, ofApi.set(to, due + intervalMs))
    return true
  }
}

/** Each kind has its own shelf, so that transactions or a dead node do not push an election out. */
function shelfOf({ api, failure }: Message): string {
  const isBetweenBrokers = !api.listeners.includes('controller')
  const ofRare = electionApis.includes(api.name) ? 'election' : isBetweenBrokers ? 'broker' : 'rare'
  const kind = FREQUENT_MESSAGES.includes(api.name) ? 'frequent' : ofRare
  return `${kind} messages${failure ? ', failed' : ''}`
}

/** The content of an Envelope is hidden, since it may hold secrets, but the key of its API is shown. */
function requestFields({ api, request }: Message) {
  const fields = shownFields(api.name, request)
  if (api.name !== 'Envelope') return fields
  return { apiKey: (request as Request<typeof Envelope>).requestData.readInt16BE(0), ...fields }
}

export function recordMessage({ clock, history }: Observed, message: Message): void {
  const { api, to, request, answer, failure, sentAt } = message
  const durationMs = clock.monotonic() - sentAt
  history.record(shelfOf(message), clock.now() - Math.round(durationMs), {
    kind: 'message',
    to,
    api: api.name,
    durationMs: Math.round(durationMs * 100) / 100,
    ...(failure && { failure }),
    request: requestFields(message),
    ...(answer && { answer: shownFields(api.name, answer, request) }),
  })
}

export const recordRareMessages: Recorder = (observed) => {
  const takesRare = createSampler(allowances.rare)
  const takesFailed = createSampler(allowances.failed)
  return observed.messages.listen((message) => {
    const isTaken = FREQUENT_MESSAGES.includes(message.api.name)
      ? message.failure !== undefined && takesFailed(message)
      : takesRare(message)
    if (isTaken) recordMessage(observed, message)
  })
}

export const recordFrequentMessages: Recorder = (observed) => {
  const takes = createSampler(allowances.frequent)
  return observed.messages.listen((message) => {
    const isFrequent = FREQUENT_MESSAGES.includes(message.api.name)
    if (isFrequent && !message.failure && takes(message)) recordMessage(observed, message)
  })
}
