/** Turns the kit's operations into marks on the timeline, and tracks the active faults. */
import { type Control, IN_FORCE_MAX, type InForce } from '../../console/model/controls.ts'
import type { LocalObserver } from '../../runtime/observe/cluster.ts'
import { type MarkEvent, WHOLE_CLUSTER } from '../../runtime/observe/model/events.ts'
import { UserError } from '../../util/user-error.ts'
import type { KitOperation } from '../controls/operation.ts'
import { codeOf, sentenceOf } from './console-controls.ts'

type Lasting = Exclude<KitOperation, { call: 'release' | 'remove' }>
type Entry = { operation: Lasting; shown: InForce; isReleased?: boolean }

type Call = Lasting['call']

const ofNode: readonly Call[] = ['kill', 'stop', 'freeze', 'failed']
const ofDisk: readonly Call[] = ['disk.full', 'disk.fail', 'disk.slow']
const ofNetwork: readonly Call[] = ['partition', 'cut', 'delay', 'lose', 'limit']

type Row = {
  mark: MarkEvent['what']
  /** It stays in force until another operation ends it. */
  lasts: boolean
  /** It ends these others, if they concern the same node or none. */
  ends?: readonly Call[]
}

const operations: Record<Call, Row> = {
  kill: { mark: 'kill', lasts: true, ends: ofNode },
  failed: { mark: 'kill', lasts: true, ends: ofNode },
  stop: { mark: 'stop', lasts: true, ends: ofNode },
  start: { mark: 'start', lasts: false, ends: ofNode },
  freeze: { mark: 'freeze', lasts: true },
  thaw: { mark: 'thaw', lasts: false, ends: ['freeze'] },
  'disk.full': { mark: 'fault', lasts: true, ends: ['disk.full'] },
  'disk.fail': { mark: 'fault', lasts: true },
  'disk.slow': { mark: 'fault', lasts: true, ends: ['disk.slow'] },
  'disk.heal': { mark: 'heal', lasts: false, ends: ofDisk },
  partition: { mark: 'fault', lasts: true, ends: ['partition'] },
  cut: { mark: 'fault', lasts: true },
  delay: { mark: 'fault', lasts: true },
  lose: { mark: 'fault', lasts: true },
  limit: { mark: 'fault', lasts: true },
  heal: { mark: 'heal', lasts: false, ends: ofNetwork },
  fault: { mark: 'fault', lasts: true },
  clearFaults: { mark: 'heal', lasts: false, ends: ['fault'] },
  advance: { mark: 'fault', lasts: true },
  reset: { mark: 'heal', lasts: false, ends: ['advance'] },
  moveLeader: { mark: 'fault', lasts: false },
  moveCoordinator: { mark: 'fault', lasts: false },
  addBroker: { mark: 'fault', lasts: false },
  addController: { mark: 'fault', lasts: false },
  removeBroker: { mark: 'stop', lasts: false, ends: [...ofNode, ...ofDisk] },
  removeController: { mark: 'stop', lasts: false, ends: [...ofNode, ...ofDisk] },
}

const nodeOf = (operation: KitOperation): number =>
  'node' in operation ? operation.node : WHOLE_CLUSTER

function endOf(operation: Lasting): { endedBy?: Control } {
  const node = nodeOf(operation)
  if (operation.call === 'freeze') return { endedBy: { call: 'thaw', node } }
  if (ofNode.includes(operation.call)) return { endedBy: { call: 'start', node } }
  if (ofDisk.includes(operation.call)) return { endedBy: { call: 'disk.heal', node } }
  return ofNetwork.includes(operation.call) ? { endedBy: { call: 'heal' } } : {}
}

function separates(operation: Lasting, a: number, b: number): boolean {
  if (operation.call === 'partition')
    return operation.groups.some((ids) => ids.includes(a) !== ids.includes(b))
  const isCut = operation.call === 'cut' || (operation.call === 'lose' && operation.rate === 1)
  return isCut && operation.peers.includes(a) && operation.peers.includes(b)
}

function withHits({ operation, shown, isReleased }: Entry): InForce {
  if (operation.call !== 'fault') return shown
  const hits = operation.fault?.count ?? 0
  const isUsedUp = hits >= Number(operation.match['times'] ?? 1)
  const isHolding = operation.effect['hold'] === true && !isReleased
  return { ...shown, requests: { hits, isUsedUp, isHolding } }
}

export type OperationsInForce = ReturnType<typeof followOperations>

export function followOperations(mark: LocalObserver['mark'], isAlive: (node: number) => boolean) {
  let entries: Entry[] = []
  let lastId = 0

  function noteEnd({ call, fault }: Extract<KitOperation, { call: 'release' | 'remove' }>): void {
    const entry = entries.find(
      ({ operation }) => operation.call === 'fault' && operation.fault === fault,
    )
    if (entry === undefined || (call === 'release' && entry.isReleased)) return
    entry.isReleased = true
    if (call === 'remove') entries = entries.filter((each) => each !== entry)
    mark(
      WHOLE_CLUSTER,
      'heal',
      `No longer ${call === 'remove' ? 'in force' : 'holding'}: ${entry.shown.text}`,
    )
  }

  function noteOther(operation: Lasting): void {
    const { call } = operation
    const { mark: what, lasts, ends } = operations[call]
    const node = nodeOf(operation)
    const isDown = () =>
      !isAlive(node) &&
      entries.some(({ operation: old }) => ofNode.includes(old.call) && nodeOf(old) === node)
    if ((call === 'kill' || call === 'stop') && isDown()) return
    const before = entries.length
    entries = entries.filter(
      ({ operation: old }) => !(ends?.includes(old.call) && nodeOf(old) === node),
    )
    // A reset heals every disk, including those without a fault.
    if (what === 'heal' && call !== 'reset' && entries.length === before) return
    const words =
      operation.call === 'failed'
        ? { text: `Node ${node} has failed: ${operation.why.message}` }
        : { text: sentenceOf(operation), code: codeOf(operation) }
    if (lasts) entries.push({ operation, shown: { id: ++lastId, ...words, ...endOf(operation) } })
    mark(node, what, words.text)
  }

  return {
    note: (operation: KitOperation): void =>
      operation.call === 'release' || operation.call === 'remove'
        ? noteEnd(operation)
        : noteOther(operation),
    count: (calls?: readonly Call[]): number =>
      entries.filter(({ operation }) => calls?.includes(operation.call) ?? true).length,
    endings: (): Control[] => entries.flatMap(({ shown }) => shown.endedBy ?? []),
    /** The newest ones, the oldest of them first. */
    list: (): InForce[] => entries.slice(-IN_FORCE_MAX).map(withHits),
    /** @throws UserError if no such request fault is active */
    fault(id: number) {
      const operation = entries.find(({ shown }) => shown.id === id)?.operation
      if (operation?.call === 'fault' && operation.fault !== undefined) return operation.fault
      throw new UserError(`fault ${id} is not in force; it may have been removed already`)
    },
    cuts(ids: readonly number[]): [number, number][] {
      const network = entries.filter(({ operation }) => ofNetwork.includes(operation.call))
      return ids.flatMap((a) =>
        ids
          .filter((b) => a < b && network.some(({ operation }) => separates(operation, a, b)))
          .map((b): [number, number] => [a, b]),
      )
    },
  }
}
