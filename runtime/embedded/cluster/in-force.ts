/** Turns the deeds of the kit into the marks of the timeline, and keeps those that are still in force. */
import { type Control, codeOf, IN_FORCE_MAX, type InForce } from '../../console/model/controls.ts'
import type { LocalObserver } from '../../observe/cluster.ts'
import { type MarkEvent, WHOLE_CLUSTER } from '../../observe/model/events.ts'
import { UserError } from '../../system/user-error.ts'
import type { Deed } from '../kit/common/deed.ts'
import { sentenceOf } from './sentences.ts'

type Lasting = Exclude<Deed, { call: 'release' | 'remove' }>
type Entry = { deed: Lasting; shown: InForce; isReleased?: boolean }

const ofNode = ['kill', 'stop', 'freeze', 'failed']
const ofDisk = ['disk.full', 'disk.fail', 'disk.slow']
const ofNetwork = ['partition', 'cut', 'delay', 'lose', 'limit']

/** A deed ends these others, if they concern the same node or none. */
const ends: Partial<Record<Deed['call'], readonly string[]>> = {
  ...{ kill: ofNode, stop: ofNode, failed: ofNode, start: ofNode, thaw: ['freeze'] },
  ...{ 'disk.heal': ofDisk, 'disk.full': ['disk.full'], 'disk.slow': ['disk.slow'] },
  ...{ heal: ofNetwork, partition: ['partition'], clearFaults: ['fault'], reset: ['advance'] },
  removeBroker: [...ofNode, ...ofDisk],
}

const lasting = [...ofNode, ...ofDisk, ...ofNetwork, 'fault', 'advance']

const markKinds: Partial<Record<Deed['call'], MarkEvent['what']>> = {
  ...{ kill: 'kill', failed: 'kill', stop: 'stop', removeBroker: 'stop', start: 'start' },
  ...{ freeze: 'freeze', thaw: 'thaw', heal: 'heal', 'disk.heal': 'heal' },
  ...{ clearFaults: 'heal', reset: 'heal' },
}

const nodeOf = (deed: Deed): number => ('node' in deed ? deed.node : WHOLE_CLUSTER)

function endOf(deed: Lasting): { endedBy?: Control } {
  const node = nodeOf(deed)
  if (deed.call === 'freeze') return { endedBy: { call: 'thaw', node } }
  if (ofNode.includes(deed.call)) return { endedBy: { call: 'start', node } }
  if (ofDisk.includes(deed.call)) return { endedBy: { call: 'disk.heal', node } }
  return ofNetwork.includes(deed.call) ? { endedBy: { call: 'heal' } } : {}
}

function separates(deed: Lasting, a: number, b: number): boolean {
  if (deed.call === 'partition')
    return deed.groups.some((ids) => ids.includes(a) !== ids.includes(b))
  const isCut = deed.call === 'cut' || (deed.call === 'lose' && deed.rate === 1)
  return isCut && deed.peers.includes(a) && deed.peers.includes(b)
}

function withHits({ deed, shown, isReleased }: Entry): InForce {
  if (deed.call !== 'fault') return shown
  const hits = deed.fault?.count ?? 0
  const isUsedUp = hits >= Number(deed.match['times'] ?? 1)
  const isHolding = deed.effect['hold'] === true && !isReleased
  return { ...shown, requests: { hits, isUsedUp, isHolding } }
}

export type Forces = ReturnType<typeof followDeeds>

export function followDeeds(mark: LocalObserver['mark'], isAlive: (node: number) => boolean) {
  let entries: Entry[] = []
  let lastId = 0

  function noteEnd({ call, fault }: Extract<Deed, { call: 'release' | 'remove' }>): void {
    const entry = entries.find(({ deed }) => deed.call === 'fault' && deed.fault === fault)
    if (entry === undefined || (call === 'release' && entry.isReleased)) return
    entry.isReleased = true
    if (call === 'remove') entries = entries.filter((each) => each !== entry)
    mark(
      WHOLE_CLUSTER,
      'heal',
      `No longer ${call === 'remove' ? 'in force' : 'holding'}: ${entry.shown.text}`,
    )
  }

  function noteOther(deed: Lasting): void {
    const { call } = deed
    const node = nodeOf(deed)
    const isDown = () =>
      !isAlive(node) &&
      entries.some(({ deed: old }) => ofNode.includes(old.call) && nodeOf(old) === node)
    if ((call === 'kill' || call === 'stop') && isDown()) return
    const before = entries.length
    entries = entries.filter(
      ({ deed: old }) => !(ends[call]?.includes(old.call) && nodeOf(old) === node),
    )
    const what = markKinds[call] ?? 'fault'
    // A reset heals every disk, also those that were whole.
    if (what === 'heal' && call !== 'reset' && entries.length === before) return
    const words =
      deed.call === 'failed'
        ? { text: `Node ${node} has failed: ${deed.why.message}` }
        : { text: sentenceOf(deed), code: codeOf(deed) }
    if (lasting.includes(call))
      entries.push({ deed, shown: { id: ++lastId, ...words, ...endOf(deed) } })
    mark(node, what, words.text)
  }

  return {
    note: (deed: Deed): void =>
      deed.call === 'release' || deed.call === 'remove' ? noteEnd(deed) : noteOther(deed),
    count: () => entries.length,
    endings: (): Control[] => entries.flatMap(({ shown }) => shown.endedBy ?? []),
    /** The newest ones, the oldest of them first. */
    list: (): InForce[] => entries.slice(-IN_FORCE_MAX).map(withHits),
    /** @throws UserError if no such fault of requests is in force */
    fault(id: number) {
      const deed = entries.find(({ shown }) => shown.id === id)?.deed
      if (deed?.call === 'fault' && deed.fault !== undefined) return deed.fault
      throw new UserError(`fault ${id} is not in force; it may have been removed already`)
    },
    cuts(ids: readonly number[]): [number, number][] {
      const network = entries.filter(({ deed }) => ofNetwork.includes(deed.call))
      return ids.flatMap((a) =>
        ids
          .filter((b) => a < b && network.some(({ deed }) => separates(deed, a, b)))
          .map((b): [number, number] => [a, b]),
      )
    },
  }
}
