/**
 * Formats a trace for readers: a line for each event, with its time, its sender and receiver, and
 * its content.
 */
import type { ClusterNodeStatus, ClusterStatus } from '../../../runtime/observe/model/status.ts'
import type { TraceEvent } from './trace.ts'

type Fields = Record<string, unknown>

const words = (value: unknown): string =>
  typeof value === 'string' ? value : JSON.stringify(value)

const others = (fields: Fields): string =>
  Object.entries(fields)
    .map(([name, value]) => `${name}=${words(value)}`)
    .join(' ')

const whoOf = (node: unknown): string =>
  node === undefined ? 'world' : node === 0 ? 'client' : `node ${node}`

function stateOf({ id, condition, status }: ClusterNodeStatus): string {
  const quorum = status && `${status.quorum.state} in epoch ${status.quorum.epoch}`
  const broker = status?.broker && `broker ${status.broker.state}`
  return [`node ${id} ${condition}`, quorum, broker].filter(Boolean).join(', ')
}

function describe(what: string, fields: Fields): [who: string, words: string] {
  switch (what) {
    case 'message': {
      const { event, id, from, to, api, bytes, why } = fields
      const lost = why === undefined ? '' : ` (${why})`
      return [`node ${from} → node ${to}`, `${event} ${api}${lost}, ${bytes} bytes, #${id}`]
    }
    case 'client': {
      const { event, from, to, connection, apiKey, correlationId, bytes } = fields
      const kind = apiKey === undefined ? 'answer' : `request ${apiKey}`
      return [
        `${from} → ${to}`,
        `${event} ${kind} ${correlationId}, ${bytes} bytes, connection ${connection}`,
      ]
    }
    case 'timer': {
      const { event, node, id, inMs } = fields
      return [whoOf(node), `timer ${id} ${event}${inMs === undefined ? '' : ` in ${inMs} ms`}`]
    }
    case 'disk': {
      const { node, op, path, ...more } = fields
      return [whoOf(node), `${op} ${path} ${others(more)}`.trimEnd()]
    }
    case 'chart': {
      const { node, chart, entity, on, from, to, status } = fields
      const end = status === undefined ? '' : `, ${status}`
      const name = [chart, ...Object.values(entity ?? {})].join(' ')
      return [whoOf(node), `${name}: ${words(from)} → ${words(to)} on ${on}${end}`]
    }
    case 'observed': {
      const { node, kind, timeMs: _, ...more } = fields['event'] as Fields
      return [kind === 'groups' ? 'world' : whoOf(node), `observed ${kind} ${others(more)}`]
    }
    case 'status':
      return [
        'world',
        `status: ${(fields['status'] as ClusterStatus).nodes.map(stateOf).join('; ')}`,
      ]
    default: {
      const { node, level, mark: _, ...more } = fields
      const text = level === undefined ? what : `${level}: ${what}`
      return [whoOf(node), `${text} ${others(more)}`.trimEnd()]
    }
  }
}

export function lineOf({ ms, step: _, what, ...fields }: TraceEvent): string {
  const [who, text] = describe(what, fields)
  return `${ms.toFixed(3).padStart(12)}  ${who.padEnd(24)}  ${text}`
}
