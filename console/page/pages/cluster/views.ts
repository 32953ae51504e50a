/** Turns a status into the words and tones of its nodes and links. */
import {
  type ClusterNodeStatus,
  type ClusterStatus,
  type MetadataStatus,
  newestMetadata,
} from '../../../../runtime/observe/model/status.ts'
import type { Tone } from '../../components/parts.tsx'
import { count, duration } from '../../data/format.ts'

export type NodeView = ClusterNodeStatus & {
  isVoter: boolean
  /** The node leads the newest epoch that has a leader. */
  isLeader: boolean
  /** The node's quorum role, or its condition if it is not running. */
  role: string
  tone: Tone
  /** Null for a node that is only a controller. */
  broker: { text: string; isWell: boolean; replicas: number; leaders: number } | null
}

export type DrawnLink = {
  /** A follower, if the link is a fetch. */
  from: number
  to: number
  kind: 'fetch' | 'silent' | 'cut'
  note?: string
}

/** A follower gets a fetch response twice a second, even without records. */
const SILENT_FROM_MS = 1_500

const quorumRoles = new Map<string, [string, Tone]>([
  ['follower', ['Follower', 'follower']],
  ['prospective', ['Prospective', 'pending']],
  ['candidate', ['Candidate', 'pending']],
  ['unattached', ['Unattached', 'pending']],
  ['resigned', ['Resigned', 'pending']],
])

const brokerPhases = new Map([
  ['starting', 'starting'],
  ['recovery', 'catching up'],
  ['pendingControlledShutdown', 'handing over'],
  ['shuttingDown', 'stopping'],
])

const epochOf = (node: ClusterNodeStatus): number => node.status?.quorum.epoch ?? -1

/** The nodes that report themselves as quorum leader, newest epoch first. */
export const quorumLeadersOf = ({ nodes }: ClusterStatus): ClusterNodeStatus[] =>
  nodes
    .filter(({ status }) => status?.quorum.state === 'leader')
    .sort((a, b) => epochOf(b) - epochOf(a))

/** The quorum state of the node with the newest epoch. */
export const newestQuorum = ({ nodes }: ClusterStatus) =>
  nodes.toSorted((a, b) => epochOf(b) - epochOf(a))[0]?.status?.quorum

/** A leader that is reached over TCP has no status, but its followers name it. */
function leaderOf(cluster: ClusterStatus): ClusterNodeStatus | undefined {
  const named = cluster.nodes.find(({ id }) => id === newestQuorum(cluster)?.leaderId)
  return named?.isOverTcp ? named : quorumLeadersOf(cluster)[0]
}

function roleOf(
  { condition, status, isOverTcp }: ClusterNodeStatus,
  isVoter: boolean,
  isLeader: boolean,
): [string, Tone] {
  if (condition === 'unreachable') return ['Unreachable', 'bad']
  if (condition === 'unknown') return ['Unknown', 'neutral']
  if (isOverTcp) return isLeader ? ['Active controller', 'leader'] : ['Running', 'follower']
  if (status === null) return ['Down', 'neutral']
  const { state } = status.quorum
  if (condition === 'frozen') return [state === 'leader' ? 'Frozen leader' : 'Frozen', 'neutral']
  if (isLeader) return [status.controller?.isActive ? 'Active controller' : 'Leader', 'leader']
  if (state === 'leader') return ['Stale leader', 'bad']
  if (state === 'follower' && !isVoter) return ['Observer', 'follower']
  return quorumRoles.get(state) ?? [state, 'neutral']
}

function brokerOf(
  node: ClusterNodeStatus,
  metadata: MetadataStatus | undefined,
): NodeView['broker'] {
  if (!node.isBroker) return null
  const known = metadata?.brokers.find(({ id }) => id === node.id)
  const { replicas = 0, leaders = 0, isFenced = true } = known ?? {}
  const phase = brokerPhases.get(node.status?.broker?.state ?? '')
  const work = replicas === 0 ? 'no replicas' : `leads ${count(leaders)} of ${count(replicas)}`
  const trouble = phase ?? (metadata ? (isFenced ? 'fenced' : undefined) : 'no metadata')
  return { replicas, leaders, isWell: trouble === undefined, text: trouble ?? work }
}

/** The voters come first. */
export function nodeViews(cluster: ClusterStatus): NodeView[] {
  const metadata = newestMetadata(cluster)
  const leader = leaderOf(cluster)
  const knowing = cluster.nodes.find(({ status }) => status?.quorum.voters.length)
  const voters = (leader?.status ?? knowing?.status)?.quorum.voters
  return cluster.nodes
    .map((node) => {
      const isVoter = voters?.includes(node.id) ?? node.isController
      const isLeader = node === leader && node.condition === 'running'
      const [role, tone] = roleOf(node, isVoter, isLeader)
      return { ...node, isVoter, isLeader, role, tone, broker: brokerOf(node, metadata) }
    })
    .sort((a, b) => Number(b.isVoter) - Number(a.isVoter))
}

/** The link over which a node fetches the metadata log, or would if it ran. */
function fetchOf(node: ClusterNodeStatus, cluster: ClusterStatus): DrawnLink | undefined {
  const isRunning = node.condition === 'running'
  if (isRunning && node.status?.quorum.state !== 'follower') return undefined
  const leader = isRunning
    ? cluster.nodes.find(({ id }) => id === node.status?.quorum.leaderId)
    : quorumLeadersOf(cluster).find(({ condition }) => condition === 'running')
  if (leader === undefined || leader === node) return undefined
  const [listener, speaker] = isRunning ? [node, leader] : [leader, node]
  const silentMs = listener.status?.peers.find(({ nodeId }) => nodeId === speaker.id)?.silentMs ?? 0
  const ends = { from: node.id, to: leader.id }
  if (silentMs >= SILENT_FROM_MS)
    return { ...ends, kind: 'silent', note: `silent for ${duration(silentMs)}` }
  return { ...ends, kind: speaker.condition === 'running' ? 'fetch' : 'silent' }
}

/** A cut is drawn last, so that it stands out. */
export function linksOf(cluster: ClusterStatus): DrawnLink[] {
  const isCut = ({ from, to }: DrawnLink) =>
    cluster.cuts.some((pair) => pair.includes(from) && pair.includes(to))
  return [
    ...cluster.nodes.flatMap((node) => fetchOf(node, cluster) ?? []).filter((link) => !isCut(link)),
    ...cluster.cuts.map(([from, to]): DrawnLink => ({ from, to, kind: 'cut' })),
  ]
}
