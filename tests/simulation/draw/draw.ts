/**
 * Draws a script from a seed: a cluster, topics, producers, and a mix of faults. Each kind of event
 * has a random stream of its own, so that a change to one kind does not change the others.
 */

import { RACK_AWARE } from '../../../actors/replica/fetch/replica-selector.ts'
import { type SeededRandom, seededRandom } from '../../support/random.ts'
import { cleanupFor } from '../checkers/cleanup.ts'
import { withAuthorizer } from '../clients/acls.ts'
import { demandingWorkers, shareConfig, workers } from '../clients/share-group.ts'
import { streamsConfig } from '../clients/streams-groups.ts'
import type { MessageFault } from '../world/paths.ts'
import { syncedCommits } from '../world/quiet-script.ts'
import {
  type Action,
  GROWING,
  type GroupSpec,
  type ProducerSpec,
  type Script,
  type Timed,
  type TopicSpec,
} from '../world/script.ts'
import { drawBulkWork } from './bulk-work.ts'
import { drawChangedFiles } from './changed-files.ts'
import { withSlowDisks } from './disks.ts'
import {
  drawFaults,
  drawWholeStops,
  type FaultName,
  faultNames,
  mixedFaultNames,
} from './faults.ts'
import { drawLogMoves } from './log-moves.ts'
import { drawMigration } from './migration.ts'
import { drawAwkwardTopics, drawPlatform, withTwins } from './platforms.ts'
import { withBusyNodes, withThreads } from './processors.ts'
import { drawNats, drawShape, type ShapeOptions } from './shape.ts'
import { drawThrottledMoves } from './throttles.ts'
import { drawTransactions } from './transactions.ts'
import { drawUnused } from './unused.ts'
import {
  consumerGroups,
  consumerTimes,
  drawAdmin,
  drawBalances,
  drawBounded,
  drawCompacted,
  drawDeletions,
  drawGrowth,
  drawMembers,
  drawParts,
  drawRecreated,
  drawSends,
  drawTopicLifetimes,
  GROWER,
  type Parts,
  RECREATOR,
} from './workload.ts'

export type FaultMix = {
  /** The mean time between two faults of a kind, ms. Absent kinds do not happen. */
  meanMs: Partial<Record<FaultName, number>>
  lossRate: number
  repeatRate: number
  delayMs: number
  stallRate: number
}

/**
 * Replaces what the seed draws: how often a fault happens in a simulated minute, or its
 * probability.
 */
export type FaultRates = Partial<Record<FaultName | MessageFault, number>>

export type DrawOptions = ShapeOptions &
  Parts & {
    seed: number
    /** The length of the phase with faults. */
    faultyMs: number
    mix?: FaultMix
    rates?: FaultRates
    /** The mean time between two batches of a producer. */
    sendEveryMs?: number
    /** The partitions of transactions have one replica, which is away now and then. If absent, the seed decides. */
    isLedgerThin?: boolean
    /** The history is a migration from ZooKeeper. Only the seed and `faultyMs` shape it. */
    migration?: boolean
    /** The history is bulk work. Only the seed and `tcp` shape it. */
    bulk?: boolean
  }

/** Every tenth seed is bulk work, unless an option asks for a certain cluster, workload or fault. */
const isBulkWork = ({ seed, faultyMs: _, bulk, ...others }: DrawOptions): boolean =>
  bulk ?? (seed % 10 === 3 && Object.values(others).every((given) => given === false))

export function drawScript(options: DrawOptions): Script {
  const script = drawHistory(options)
  const isAimed =
    options.migration || script.bulk || options.mix || options.rates || options.workload
  if (isAimed) return script
  const busy = withBusyNodes(withThreads(withSlowDisks(script)))
  return withSyncedCommits(withLoyalClients(withMixedReleases(busy)))
}

/** Half of the seeds above 100 have the default of a kept directory, and so survive power cuts of all nodes (P29). */
function withSyncedCommits(script: Script): Script {
  const { seed, shape, faultyMs } = script
  const random = seededRandom(seed).fork('synced commits')
  if (seed <= 100 || random.chance(0.5)) return script
  const cuts = Array.from({ length: 4 }, () => {
    const [at, forMs] = [random.below(faultyMs), 200 + random.below(3_000)]
    return { at, do: 'sitePowerCut', forMs } as const
  })
  return {
    ...script,
    shape: { ...shape, config: { ...shape.config, ...syncedCommits } },
    actions: [...script.actions, ...cuts].sort((a, b) => a.at - b.at),
  }
}

/** In half of the seeds above 100. Half of those also have a cut that lasts until a broker has noticed it (L10). */
function withLoyalClients(script: Script): Script {
  const { seed, shape, faultyMs } = script
  const random = seededRandom(seed).fork('loyal clients')
  if (seed <= 100 || random.chance(0.5)) return script
  const workload = { ...script.workload, hasLoyalClients: true }
  if (random.chance(0.5)) return { ...script, workload }
  const at = Math.round(random.between(faultyMs / 4, faultyMs / 2))
  const cut = { at, do: 'isolate', node: 1 + random.below(shape.brokers), forMs: 25_000 } as const
  return { ...script, workload, actions: [...script.actions, cut].sort((a, b) => a.at - b.at) }
}

/** The suites choose among the seeds up to 100, and rely on their histories. */
function withMixedReleases(script: Script): Script {
  const { seed, shape } = script
  if (seed <= 100 || seed % 10 !== 6 || shape.link === 'tcp') return script
  return { ...script, shape: { ...shape, mixesReleases: true } }
}

function drawHistory(options: DrawOptions): Script {
  const { seed, faultyMs, sendEveryMs } = options
  if (options.migration) return drawMigration(seed, faultyMs)
  if (isBulkWork(options)) return drawBulkWork(seed, options)
  const random = seededRandom(seed).fork('script')
  const mix = options.mix ?? withRates(drawMix(random.fork('mix')), options.rates ?? {})
  const shape = drawShape(options, random.fork('shape'))
  const maxPayload = options.nats ?? (options.mix === undefined ? drawNats(random.fork('nats')) : 0)
  const mayBeTcp = options.nats === undefined && options.mix === undefined && maxPayload === 0
  if (options.direct) shape.link = 'direct'
  else if (options.tcp ?? (mayBeTcp && random.fork('tcp').chance(1 / 3))) shape.link = 'tcp'
  else if (maxPayload > 0) shape.nats = { maxPayload }
  else if (mayBeTcp && random.fork('direct').chance(0.5)) shape.link = 'direct'
  if (shape.nats && seededRandom(seed).fork('third server').chance(0.5) && !options.mix)
    shape.nats.servers = 3
  const platform =
    options.platform ??
    (options.mix === undefined ? drawPlatform(random.fork('platform')) : 'linux')
  if (platform !== 'linux') shape.platform = platform
  const racks = random.fork('racks')
  const isRackAware = options.mix === undefined && racks.chance(1 / 3)
  if (isRackAware) shape.config['replica.selector.class'] = RACK_AWARE
  const workload = random.fork('workload')
  const topics: TopicSpec[] = [
    { name: 'first', partitions: 1 + workload.below(4), configs: {} },
    { name: 'second', partitions: 1 + workload.below(3), configs: {} },
  ]
  if (shape.platform) topics.push(...drawAwkwardTopics(random.fork('awkward')))
  const epochs = random.fork('epochs')
  const producers = Array.from({ length: 2 }, (_, index): ProducerSpec => {
    const raised = epochs.chance(0.4) ? { epochEvery: 5 + epochs.below(20) } : {}
    return { name: `producer-${index}`, acks: -1, inFlightMax: 1 + workload.below(5), ...raised }
  })
  const parts = drawParts(random.fork('parts'), options)
  const changesAcls = parts.has('acls') && (options.workload !== undefined || seed % 2 === 0)
  if (changesAcls) Object.assign(shape.config, withAuthorizer)
  if (parts.has('retention')) topics.push(drawBounded(random.fork('bounded')))
  if (parts.has('compaction')) topics.push(drawCompacted(random.fork('compacted')))
  const balances = random.fork('balances')
  if (parts.has('compaction') && balances.chance(0.5)) topics.push(drawBalances(balances))
  const transacting = random.fork('transactions')
  const ledger = parts.has('transactions')
    ? drawTransactions({
        shape,
        faultyMs,
        isMixGiven: options.mix !== undefined || options.rates !== undefined,
        isThin: options.isLedgerThin,
        random: transacting,
      })
    : undefined
  if (ledger !== undefined) topics.push(ledger.topic)
  if (parts.has('loose')) {
    producers.push({ name: 'loose-1', acks: 1, inFlightMax: 1 + workload.below(5) })
    producers.push({ name: 'loose-0', acks: 0, inFlightMax: 1 })
  }
  const again = parts.has('recreate') ? drawRecreated(random.fork('recreated')) : []
  const recreated = shape.platform ? withTwins(again) : again
  if (recreated.length > 0) producers.push({ name: RECREATOR, acks: -1, inFlightMax: 5 })
  const groups = parts.has('groups')
    ? topics
        .slice(0, 2)
        .map(({ name }): GroupSpec => ({ id: `group-${name}`, topic: name, isDemanding: true }))
    : []
  // Share groups make a history much longer, so only half of the seeds that draw them get them.
  const isChosen = options.workload !== undefined || random.fork('has shares').chance(0.5)
  const hasShares = parts.has('shares') && isChosen
  if (hasShares) Object.assign(shape.config, shareConfig)
  const grows = hasShares && random.fork('grows').chance(0.7)
  if (grows) topics.push({ name: GROWING, partitions: 1, configs: {} })
  const removesGroups = hasShares || parts.has('groups')
  if (removesGroups) shape.config['offsets.retention.check.interval.ms'] = '5000'
  const mayHaveConsumers =
    options.workload !== undefined || random.fork('has consumers').chance(0.5)
  if (parts.has('consumers') && mayHaveConsumers) {
    groups.push(...consumerGroups)
    Object.assign(shape.config, consumerTimes)
  }
  const unused = random.fork('unused')
  const unloads =
    parts.has('unused') && (options.workload !== undefined || options.mix === undefined)
  const races = { hasFaults: options.rates === undefined, without: ledger?.without ?? [] }
  const sparse = unloads ? [drawUnused({ shape, faultyMs, ...races, random: unused })] : []
  const allTopics = [...topics, ...sparse.map(({ topic }) => topic)]
  const large = random.fork('large')
  const isLarge = options.mix === undefined && options.rates === undefined && large.chance(0.25)
  if (isLarge) shape.config['internal.slice.partitions'] ??= String(large.pick([2, 3, 5]))
  const { meanMs, ...network } = mix
  const voters = random.fork('voters')
  if (meanMs.changeVoters !== undefined) {
    if (voters.chance(0.3)) shape.founders = 1 + voters.below(2)
    if (voters.chance(0.4)) shape.autoJoin = true
  } else if (seed > 100 && !options.mix && !options.without && voters.chance(0.5)) {
    // Suites and mutants rely on the histories of the other seeds.
    shape.areVotersStatic = true
  }
  const faults = random.fork('faults')
  const actions: Timed<Action>[] = [
    ...producers.flatMap((producer, index) =>
      drawSends({
        producer,
        topics: producer.name === RECREATOR ? recreated : topics,
        faultyMs,
        random: random.fork(producer.name),
        index,
        sendEveryMs,
      }),
    ),
    ...recreated.flatMap((topic) =>
      drawTopicLifetimes({ topic, faultyMs, random: random.fork(topic.name) }),
    ),
    ...(parts.has('admin')
      ? drawAdmin({ topics: allTopics, shape, faultyMs, random: random.fork('admin') })
      : []),
    ...(parts.has('retention')
      ? drawDeletions({
          // Leave out topics that a group reads, since its offsets would be out of range.
          topics: topics.filter(
            (topic) =>
              cleanupFor(topic) === 'deletes' ||
              topic.configs['cleanup.policy'] === 'compact,delete' ||
              (topic.name === 'second' && groups.length === 0),
          ),
          faultyMs,
          random: random.fork('deletions'),
        })
      : []),
    ...(ledger?.actions ?? []),
    ...sparse.flatMap((drawn) => drawn.actions),
    ...drawMembers({ groups, faultyMs, random: random.fork('groups') }),
    ...drawMembers({ groups: hasShares ? [workers] : [], faultyMs, random: random.fork('shares') }),
    ...(grows ? drawGrowth(faultyMs, random.fork('growth')) : []),
    ...(isLarge ? drawWholeStops(faultyMs, large) : []),
    ...mixedFaultNames.flatMap((name) =>
      drawFaults(name, {
        shape,
        topics,
        faultyMs,
        meanMs: ledger?.without.includes(name) ? undefined : meanMs[name],
        random: faults.fork(name),
      }).filter(({ at }) => at >= (ledger?.calmMs ?? 0)),
    ),
  ]
  const throttles = random.fork('throttles')
  if (options.mix === undefined && options.workload === undefined && throttles.chance(0.25)) {
    const moved = topics.slice(0, 2)
    actions.push(...drawThrottledMoves({ topics: moved, shape, faultyMs, random: throttles }))
  }
  const streams = random.fork('streams')
  const hasStreams = parts.has('streams') && (options.workload !== undefined || streams.chance(0.4))
  const streamsGroups = hasStreams ? [{ id: 'application', topic: 'first', isDemanding: true }] : []
  if (hasStreams) Object.assign(shape.config, streamsConfig)
  actions.push(...drawMembers({ groups: streamsGroups, faultyMs, random: streams }))
  const moves = random.fork('log moves')
  if (options.mix === undefined && moves.chance(0.5)) {
    const all = options.rates === undefined ? (['kill', 'powerCut'] as const) : []
    const crashes = all.filter((name) => !ledger?.without.includes(name))
    actions.push(...drawLogMoves({ topics: allTopics, shape, faultyMs, crashes, random: moves }))
    if (moves.chance(0.5))
      shape.config['replica.alter.log.dirs.io.max.bytes.per.second'] ??= '50000'
  }
  const registersSchemas =
    parts.has('schemas') && (options.workload !== undefined || random.fork('schemas').chance(0.5))
  const changed = drawChangedFiles({
    shape,
    faultyMs,
    meanMs: ledger?.without.includes('powerCut') ? undefined : meanMs.changeFiles,
    random: random.fork('changed files'),
  })
  if (changed !== undefined) {
    allTopics.push(changed.topic)
    producers.push(changed.producer)
    actions.push(...changed.actions.filter(({ at }) => at >= (ledger?.calmMs ?? 0)))
  }
  const leadMs = sparse[0]?.leadMs ?? 0
  for (const action of actions) action.at += leadMs
  actions.sort((a, b) => a.at - b.at)
  if (grows) producers.push({ name: GROWER, acks: -1, inFlightMax: 5 })
  const nearest = isRackAware ? { nearest: 1 + racks.below(shape.brokers) } : {}
  return {
    seed,
    shape,
    workload: {
      topics: allTopics,
      producers,
      groups,
      ...(ledger && { transactors: ledger.transactors }),
      ...(hasShares && { shareGroup: grows ? demandingWorkers : workers }),
      ...(removesGroups && { removesGroups }),
      ...nearest,
      ...(hasStreams && { streamsGroups }),
      ...(changesAcls && { changesAcls }),
      ...(registersSchemas && { registersSchemas }),
    },
    network,
    faultyMs: leadMs + faultyMs,
    actions,
  }
}

/**
 * Draws a different subset of the faults for each seed. Most seeds lack most faults, so that every
 * combination gets its turn.
 */
function drawMix(random: SeededRandom): FaultMix {
  const meanMs: FaultMix['meanMs'] = {}
  const pace = random.pick([700, 2_000, 3_000])
  for (const name of mixedFaultNames) {
    if (random.chance(0.4)) meanMs[name] = pace * random.between(1, 7)
  }
  const isQuiet = random.chance(0.3)
  const mix = {
    meanMs,
    lossRate: isQuiet || random.chance(0.5) ? 0 : random.between(0, 0.2),
    repeatRate: isQuiet || random.chance(0.6) ? 0 : random.between(0, 0.3),
    delayMs: random.chance(0.6) ? 0.3 : random.exponential(10),
    stallRate: isQuiet || random.chance(0.6) ? 0 : random.between(0, 0.005),
  }
  // No other fault happens while an operator changes files, so only few seeds have this one.
  if (random.chance(0.15)) meanMs.changeFiles = 20_000
  return mix
}

function withRates(mix: FaultMix, rates: FaultRates): FaultMix {
  const meanMs = { ...mix.meanMs }
  for (const name of faultNames) {
    const rate = rates[name]
    if (rate === 0) delete meanMs[name]
    else if (rate !== undefined) meanMs[name] = 60_000 / rate
  }
  return {
    ...mix,
    meanMs,
    lossRate: rates.loss ?? mix.lossRate,
    repeatRate: rates.repeat ?? mix.repeatRate,
    stallRate: rates.stall ?? mix.stallRate,
  }
}
