/** Answers `samsa health` in a container. */
import { createServer } from 'node:net'
import { whyNotReady } from '../../metrics/endpoints.ts'
import type { NodeParts } from '../../observe/common/parts.ts'
import { healthSocket, READY } from './health-socket.ts'

function stateOf(nodes: readonly NodeParts[]): string {
  const running = nodes.filter((node) => !node.isOver())
  if (running.length === 0) return 'No node runs.'
  const hasLeader = running.some(({ quorum }) => quorum.leaderAndEpoch().leaderId >= 0)
  const reasons = running.flatMap((node) => whyNotReady(node) ?? [])
  return reasons[0] ?? (hasLeader ? READY : 'The metadata quorum has no leader.')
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
