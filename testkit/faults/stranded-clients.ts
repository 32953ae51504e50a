/** Names the connected clients that cannot go on after a reset, and says what to do. */
import type { Intercepted } from '../../actors/connection/intercept.ts'
import type { Departure } from '../../actors/requests/departure.ts'
import { fieldsOf, type TopicNameOf, topicsOf } from '../../runtime/observe/common/subjects.ts'

type Ports = { topicNameOf: TopicNameOf; warn(text: string): void }

export const WARNINGS_MAX = 10
export const STREAM_THREAD = /(-[\da-f-]{36})?-(StreamThread|StateUpdater)-.*/
const withRecords = new Set(['Produce', 'Fetch', 'ShareFetch'])

function warningFor(
  { caller, request }: Intercepted,
  topicNameOf: TopicNameOf,
): string | undefined {
  const clientId = caller.clientId ?? ''
  if (caller.clientSoftwareName === 'kgo') {
    return `the franz-go client ${clientId} runs during reset(), and never accepts the new ids of its topics, so it gets UNKNOWN_TOPIC_ID; close it before the reset, and create a new one afterwards`
  }
  if (!clientId.includes('-StreamThread-') && !clientId.endsWith('-restore-consumer'))
    return undefined
  const hasStore =
    clientId.endsWith('-restore-consumer') ||
    topicsOf(fieldsOf(request), topicNameOf).some((topic) =>
      /-(changelog|repartition)$/.test(topic),
    )
  if (!hasStore) return undefined
  return `the Kafka Streams application ${clientId.replace(STREAM_THREAD, '')} runs during reset(), and its local state outlives its topics; close it and call cleanUp() before the reset, and start a new instance afterwards`
}

export type StrandedClients = ReturnType<typeof strandedClients>

export function strandedClients({ topicNameOf, warn }: Ports) {
  const warnings = new Map<Departure, string>()
  return {
    note(asked: Intercepted): void {
      const { departure } = asked.caller
      if (!departure || !withRecords.has(asked.handler.api.name) || warnings.has(departure)) return
      const warning = warningFor(asked, topicNameOf)
      if (warning === undefined) return
      warnings.set(departure, warning)
      departure.whenOver(() => warnings.delete(departure))
    },
    noteReset(): void {
      for (const each of [...new Set(warnings.values())].slice(0, WARNINGS_MAX)) warn(each)
    },
  }
}
