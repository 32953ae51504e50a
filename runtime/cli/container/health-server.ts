/** Answers `samsa health` in a container. */
import { createServer } from 'node:net'
import { whyNotReady } from '../../metrics/endpoints.ts'
import type { NodeParts } from '../../observe/common/parts.ts'
import { healthSocket, READY } from './health-socket.ts'

/** The id of a leader proves nothing, since a node remembers it until it learns of another. */
function hearsLeader({ quorum }: NodeParts): boolean {
  if (!quorum.hasStarted()) return false
  const { state, context } = quorum.role()
  return state === 'leader' || (state === 'follower' && context.fetched)
}

function stateOf(nodes: readonly NodeParts[]): string {
  const running = nodes.filter((node) => !node.isOver())
  if (running.length === 0) return 'No node runs.'
  const reasons = running.flatMap((node) => whyNotReady(node) ?? [])
  return reasons[0] ?? (running.some(hearsLeader) ? READY : 'The metadata quorum has no leader.')
}

/** Call it when the start is complete, with the topics and the registry. */
export function serveHealth(nodes: () => readonly NodeParts[]): void {
  createServer((socket) =>
    socket.on('error', () => {}).end(stateOf(nodes()), () => socket.destroy()),
  )
    // If a second Samsa starts in the container, the first one keeps the socket.
    .on('error', () => {})
    .listen(healthSocket())
    .unref()
}
