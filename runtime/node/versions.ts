/** Responds to DescribeVersion. */
import manifest from '../../package.json' with { type: 'json' }
import { LinkError } from '../../transport/links/link.ts'
import {
  DescribeVersion,
  NO_REPORT,
  type VersionReport,
} from '../../transport/messages/describe-version.ts'
import { errorCodes, KafkaError } from '../../transport/protocol/errors.ts'
import type { NodeParts } from '../observe/sources/node-parts.ts'

const CALL = { timeoutMs: 2_000, lane: 'control', mayLackInbox: true } as const

/** For a node without the controller role, whose table would serve it. Call it before the link connects. */
export function serveVersion(parts: NodeParts): void {
  parts.link.serve(DescribeVersion, DescribeVersion.versions, () => versionResponse(parts, -1))
}

/** It has the time of the machine, because a corrected time would count as a further clock that agrees (S31). */
export const versionResponse = async (parts: NodeParts, controllerId: number) => ({
  ...(await versionOf(parts, controllerId)),
  errorCode: errorCodes.NONE,
  timeMs: parts.clock.now(),
})

async function versionOf({ link, quorum, loader }: NodeParts, id: number): Promise<VersionReport> {
  if (id === -1) return { version: manifest.version, natsState: link.natsStatus?.().state ?? null }
  // The id comes from a client, and the link keeps state for each peer.
  const isKnown = quorum.voters().some((voter) => voter.id === id)
  if (!isKnown && !loader.image().controllers().has(id)) return NO_REPORT
  try {
    const { version, natsState } = await link.call(
      DescribeVersion,
      0,
      id,
      { controllerId: -1 },
      CALL,
    )
    return { version, natsState }
  } catch (why) {
    // Over TCP, the controller may be one of Kafka.
    if (why instanceof LinkError || why instanceof KafkaError) return NO_REPORT
    throw why
  }
}
