/** The workload `day`: plays the phases on this build and on earlier ones in turn, and judges this one. */
import { endScenario } from '../../support/processes.ts'
import { unrestIn } from '../fences.ts'
import { touchMemory, writeBack } from '../gauge.ts'
import { natsServer } from '../go-programs.ts'
import { load } from '../load.ts'
import { inScope, type Scope } from '../scope.ts'
import { kafka } from '../systems/kafka.ts'
import { cliOf } from '../systems/samsa-command.ts'
import { embeddedOf } from '../systems/samsa-embedded.ts'
import { processesOf } from '../systems/samsa-processes.ts'
import { nodeIds } from '../systems/system.ts'
import { type Setup, startSite } from '../thin-link/site.ts'
import type { Measures } from '../workloads/workload.ts'
import type { Build } from './earlier-builds.ts'
import { FIGURES } from './judge.ts'
import {
  NEIGHBOURS,
  NEIGHBOURS_HELP,
  NEIGHBOURS_PROPERTIES,
  nameOf,
  playVisit,
  titlesOf,
  type Visit,
  warmQuietClients,
} from './neighbours.ts'
import { BUSY_PARTITIONS, KEYED, LIVE, type Phase, phases, steady, WIDE } from './phases.ts'
import { reportOf } from './report.ts'
import {
  findingsOf,
  hasPassed,
  type Match,
  missesOf,
  playRounds,
  ROUNDS_MAX,
  type Rounds,
  type Side,
} from './rounds.ts'
import { sharedClusters } from './shared-clusters.ts'
import { PROMPT_RETENTION, type Stage, usedTopic, withPeaks } from './stage.ts'
import { WARM_STEP_SECONDS, warmUntilLevel } from './warm-up.ts'

export const DAY = 'day'
export const SYSTEMS = ['embedded', 'nats', 'tcp', 'kafka'] as const
export type SystemName = (typeof SYSTEMS)[number]

export const DAY_HELP = `
The workload day shows whether a change makes a busy cluster worse. Its phases, with their seconds:
${phases.map(({ name, seconds, title }) => `  ${name.padEnd(13)}${String(seconds).padStart(2)}  ${title}`).join('\n')}

Each build plays each phase on a new cluster. A phase that looks worse gets up to ${ROUNDS_MAX} rounds, as long as
they fit into 15 minutes. A figure is WORSE if its median is beyond the noise, and each run is worse
than each run of the other build. The noise is 15 % for rates and CPU, 20 % for a node's memory, and
50 % for times. The first round is always complete, so keep the machine quiet, and compare with at most two builds.

The last three phases also have limits: 400 MB for a node, no election, and no ISR shrink. Overload and flood
must keep 80 % of the rate of ten producers, and a p99 of 2 s from the acknowledgement to the read.
By default, ten producers write for only a few seconds, and their rate varies by a third. So if only that
share is MISSED, repeat the phase with --seconds 300.
The exit code is 1 if a figure is WORSE, a limit is MISSED, or a run has FAILED.

Delays count from the producer's call, and from the acknowledgement. A record that a group lacks 10 s
after the load counts with its delay until then. A catch-up counts with at most 20 s. Elections are
those of the metadata quorum. Kafka plays last, after a warm-up, and is not judged; it adds up to 15 minutes.

  npm run bench -- --workload day --against main
  npm run bench -- --workload day --against main --phases backlog --systems nats --rounds 1
  npm run bench -- --workload day --against ../release-0.7 --unsynced
  npm run bench -- --workload day --phases overload --systems nats --seconds 300
  npm run bench -- --workload day --build 2c16bc59 --against bf294933 ../other-checkout
${NEIGHBOURS_HELP}`

type Plan = {
  ours: Build
  others: Build[]
  phases: readonly Phase[]
  visits: readonly Visit[]
  systems: readonly SystemName[]
  rounds: number | undefined
  seconds: number | undefined
  /** For each cluster of Samsa. */
  config: Record<string, string>
  isJson: boolean
  told(line: string): void
}

type Running = Stage & { folder: string }

type Needs = Pick<Phase, 'roundTripMs' | 'properties'>

const DISTANT_MBIT = 1_000

async function startDistant(scope: Scope, setup: Setup, build: Build, phase: Needs) {
  const site = await startSite(scope.folder, setup, build.folder, phase.properties)
  scope.defer(site.close)
  const bootstrap = site.bootstrapServers.join()
  await load(bootstrap, 'first', { t: 'first' })
  site.lines.narrow(DISTANT_MBIT, phase.roundTripMs ?? 0)
  const { pids, stop, start } = site.nodes
  return { folder: scope.folder, bootstrap, pids, stop, restart: async (id: number) => start(id) }
}

async function startFor(
  phase: Needs,
  name: SystemName,
  build: Build,
  scope: Scope,
): Promise<Running> {
  if (phase.roundTripMs && name !== 'embedded')
    return startDistant(scope, name === 'nats' ? { natsServer } : name, build, phase)
  const system = {
    embedded: embeddedOf(build.folder),
    nats: processesOf(cliOf(build.folder)),
    tcp: processesOf(cliOf(build.folder), 'tcp'),
    kafka,
  }[name]
  const cluster = await system.create(scope.folder, { ...PROMPT_RETENTION, ...phase.properties })
  scope.defer(cluster.close)
  await load(cluster.bootstrap, 'first', { t: 'first' })
  return { ...cluster, folder: scope.folder }
}

async function play(phase: Phase, stage: Running, seconds = phase.seconds): Promise<Measures> {
  try {
    const measure = await phase.prepare(stage, seconds)
    const before = unrestIn(stage.folder)
    const measures = await withPeaks(stage, async () =>
      Object.fromEntries(Object.entries(await measure()).filter(([name]) => name in FIGURES)),
    )
    const { epoch, shrinks } = unrestIn(stage.folder)
    return { ...measures, elections: epoch - before.epoch, shrinks: shrinks - before.shrinks }
  } finally {
    await endScenario()
  }
}

/** A new cluster has no memory of earlier phases, and V8 optimizes each process a little differently. */
const playAnew = (phase: Phase, system: SystemName, build: Build, { seconds, config }: Plan) =>
  inScope(async (scope) => {
    if (phase.writesGigabytes) touchMemory(0.5)
    const properties = { ...phase.properties, ...(system !== 'kafka' && config) }
    return play(phase, await startFor({ ...phase, properties }, system, build, scope), seconds)
  })

const sideOf = (name: string, play: Side['play']): Side => ({ name, runs: [], failures: [], play })

/** The one process of an embedded cluster may use the memory of all its nodes. */
const limitsOf = ({ limits = {} }: Phase, system: SystemName): Measures =>
  system === 'embedded' && limits['peak']
    ? { ...limits, peak: limits['peak'] * nodeIds.length }
    : limits

const matchesOfSamsa = (plan: Plan): Match[] =>
  plan.phases.flatMap((phase) =>
    plan.systems
      .filter((system) => system !== 'kafka' && !(phase.needsProcesses && system === 'embedded'))
      .map((system) => {
        const side = (build: Build) =>
          sideOf(build.name, () => playAnew(phase, system, build, plan))
        return {
          phase: phase.name,
          system,
          ours: side(plan.ours),
          others: plan.others.map(side),
          limits: limitsOf(phase, system),
        }
      }),
  )

const headOf = (visit: Visit, system: SystemName) => ({
  phase: nameOf(visit),
  system,
  limits: {},
  titles: titlesOf(visit.client),
})

/** It follows the other phases, and has no time limit, so neither takes the other's repetitions. */
async function playNeighbours(plan: Plan, rounds: Rounds): Promise<Match[]> {
  const clusters = sharedClusters<Running>()
  const matchOf = (system: SystemName, visit: Visit): Match => {
    const side = (build: Build) => {
      const isLast = visit.client.leavesState === true
      const run = { system, build: build.name, name: nameOf(visit), isLast }
      const properties = { ...NEIGHBOURS_PROPERTIES, ...plan.config }
      const start = async (scope: Scope) =>
        warmQuietClients(await startFor({ properties }, system, build, scope))
      return sideOf(build.name, () =>
        clusters.play(run, start, (stage) => playVisit(stage, visit, plan.seconds)),
      )
    }
    return { ...headOf(visit, system), ours: side(plan.ours), others: plan.others.map(side) }
  }
  const matches = plan.systems
    .filter((system) => system !== 'kafka')
    .flatMap((system) => plan.visits.map((visit) => matchOf(system, visit)))
  await playRounds(matches, { ...rounds, isUnhurried: true }).finally(clusters.closeAll)
  return matches
}

/** A JVM needs minutes to get warm, so the phases share a cluster unless they need a special one. */
function matchesOfKafka(plan: Plan, session: Scope): Match[] {
  let shared: Promise<Running> | undefined
  async function startWarm() {
    const properties = plan.visits.length > 0 ? NEIGHBOURS_PROPERTIES : {}
    const stage = await startFor({ properties }, 'kafka', plan.ours, session)
    await usedTopic(stage, LIVE, BUSY_PARTITIONS)
    const step = () => steady(stage, KEYED, WARM_STEP_SECONDS)
    await warmUntilLevel(step, (what) => plan.told(`Kafka ${what}`))
    return stage
  }
  async function emptied() {
    shared ??= startWarm()
    const stage = await shared
    for (const t of [LIVE, WIDE]) await load(stage.bootstrap, 'delete', { t })
    writeBack()
    return stage
  }
  let visited: Promise<Running> | undefined
  const ofVisits = plan.visits.map((visit) => ({
    ...headOf(visit, 'kafka'),
    others: [],
    ours: sideOf('Kafka', async () => {
      visited ??= emptied().then((stage) => warmQuietClients(stage, { isJvm: true }))
      return playVisit(await visited, visit, plan.seconds)
    }),
  }))
  const ofPhases = plan.phases.map((phase) => ({
    phase: phase.name,
    system: 'kafka',
    others: [],
    limits: {},
    ours: sideOf('Kafka', async () => {
      if (phase.properties || phase.roundTripMs) return playAnew(phase, 'kafka', plan.ours, plan)
      return play(phase, await emptied(), plan.seconds)
    }),
  }))
  return [...ofPhases, ...ofVisits]
}

/** @returns whether every run succeeded, and no figure is worse or beyond its limit */
export async function playDay(plan: Plan): Promise<boolean> {
  const beganAt = performance.now()
  const rounds = { ...plan, passedSeconds: () => (performance.now() - beganAt) / 1_000 }
  const matches = matchesOfSamsa(plan)
  const names = [
    ...plan.phases.map(({ name }) => name),
    ...(plan.visits.length > 0 ? [NEIGHBOURS] : []),
  ]
  plan.told(`playing ${names.join(', ')}; each run prints a line`)
  await playRounds(matches, rounds)
  matches.push(...(await playNeighbours(plan, rounds)))
  if (plan.systems.includes('kafka')) {
    await inScope(async (session) => {
      const ofKafka = matchesOfKafka(plan, session)
      await playRounds(ofKafka, rounds)
      matches.push(...ofKafka)
    })
  }
  const lineOf = (match: Match) =>
    JSON.stringify({
      workload: DAY,
      ...match,
      findings: findingsOf(match),
      misses: missesOf(match),
    })
  console.log(plan.isJson ? matches.map(lineOf).join('\n') : reportOf(matches))
  return matches.every(hasPassed)
}
