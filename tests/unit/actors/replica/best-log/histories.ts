/**
 * A small model of Kafka's replication, which finds every state that three replicas can reach. It
 * imports nothing from the product. A log is a string with the epoch of each record, such as '001'.
 */
export type Bounds = { records: number; epochs: number }

/** `latestEpoch` is above the epoch of the last record if the replica has led without writing. */
export type Replica = { log: string; latestEpoch: number; highWatermark: number; leads: boolean }

type State = {
  epoch: number
  committed: string
  /** No election has chosen a replica that lacks a committed record. */
  isClean: boolean
  /** The last election has chosen the first replica, which may not have learned of that. */
  isFirstElected: boolean
  replicas: Replica[]
}

/** `backups` has all earlier states of the first replica, in any history that leads here. */
export type Reached = State & { backups: Set<Replica> }

export const lastEpochOf = (log: string): number => Number(log.at(-1) ?? -1)

function common(a: string, b: string): string {
  let length = 0
  while (length < a.length && a[length] === b[length]) length++
  return a.slice(0, length)
}

function* stepsFrom(state: State, bounds: Bounds): Generator<State> {
  const { epoch, committed, replicas } = state
  const leader = replicas.find(({ leads }) => leads)
  const change = (one: Replica, to: Partial<Replica>) =>
    replicas.map((each) => (each === one ? { ...each, ...to } : each))

  // The ISR is not modelled: any replica with all committed records may be in it.
  for (const next of epoch + 1 < bounds.epochs ? replicas : []) {
    const isClean = state.isClean && next.log.startsWith(committed)
    const elected = replicas.map((each) =>
      each === next ? { ...each, leads: true, latestEpoch: epoch + 1 } : { ...each, leads: false },
    )
    // An unclean election gives up records, and may bring back some that an earlier one gave up.
    const kept = Math.max(common(committed, next.log).length, next.highWatermark)
    const after = {
      epoch: epoch + 1,
      committed: next.log.slice(0, kept),
      isClean,
      isFirstElected: next === replicas[0],
    }
    yield { ...after, replicas: elected }
    // The replica may fail before it learns of its election.
    yield { ...after, replicas: replicas.map((each) => ({ ...each, leads: false })) }
  }
  if (leader === undefined) return

  if (leader.log.length < bounds.records)
    yield { ...state, replicas: change(leader, { log: leader.log + epoch }) }

  // min.insync.replicas may have been 1 at any time, so a leader needs no follower to commit.
  const highWatermark = leader.highWatermark + 1
  if (highWatermark <= leader.log.length) {
    const now = leader.log.slice(0, Math.max(highWatermark, committed.length))
    yield { ...state, committed: now, replicas: change(leader, { highWatermark }) }
  }

  // A fetch either truncates, or brings the high watermark and at most one record.
  for (const follower of replicas.filter(({ leads }) => !leads)) {
    const shared = common(follower.log, leader.log)
    const truncates = shared !== follower.log
    const log = truncates ? shared : leader.log.slice(0, shared.length + 1)
    const highWatermark = Math.min(log.length, (truncates ? follower : leader).highWatermark)
    const latestEpoch = log === follower.log ? follower.latestEpoch : lastEpochOf(log)
    yield { ...state, replicas: change(follower, { log, latestEpoch, highWatermark }) }
  }
}

const nameOf = (of: Replica) => `${of.log},${of.latestEpoch},${of.highWatermark},${of.leads}`

export function statesWithin(bounds: Bounds): Reached[] {
  const states = new Map<string, Reached>()
  const backups = new Map<string, Replica>()
  function reach(state: State): Reached {
    const [first = '', ...others] = state.replicas.map(nameOf)
    // The second and the third replica are interchangeable.
    const key = `${state.epoch} ${state.committed} ${state.isClean} ${state.isFirstElected} ${first} ${others.sort()}`
    if (!backups.has(first)) backups.set(first, state.replicas[0]!)
    if (!states.has(key)) states.set(key, { ...state, backups: new Set([backups.get(first)!]) })
    return states.get(key)!
  }
  const empty = () => ({ log: '', latestEpoch: -1, highWatermark: 0, leads: false })
  const open = new Set([
    reach({
      epoch: -1,
      committed: '',
      isClean: true,
      isFirstElected: false,
      replicas: [empty(), empty(), empty()],
    }),
  ])
  const successors = new Map<Reached, Reached[]>()
  for (const state of open) {
    open.delete(state)
    if (!successors.has(state)) successors.set(state, Array.from(stepsFrom(state, bounds), reach))
    for (const next of successors.get(state)!) {
      const { size } = next.backups
      for (const backup of state.backups) next.backups.add(backup)
      if (next.backups.size > size || !successors.has(next)) open.add(next)
    }
  }
  return [...states.values()].filter(({ epoch }) => epoch >= 0)
}
