/**
 * `npm run bench -- --workload`: makes a trial of each workload, for Kafka and the chosen forms of Samsa.
 *
 * - cold: each run uses a cluster that was started for it.
 * - warm: all clusters run, and each has done the work until its throughput no longer rises.
 * - Workloads that start clusters themselves run as they are.
 */
import { runnerOn, type Size, started, warmClusters } from './clusters.ts'
import { sumOf, watched } from './fences.ts'
import { touchMemory, writeBack } from './gauge.ts'
import { type Contender, type Outcome, runSchedule, type Trial } from './schedule.ts'
import { kafka } from './systems/kafka.ts'
import type { Form, System } from './systems/system.ts'
import { type Comparison, fencesLine, terminalTable } from './table.ts'
import { type Heat, isOf, type Workload } from './workloads/workload.ts'

type Plan = {
  /** One for each form. All are compared with the same runs of Kafka. */
  ours: readonly System[]
  /** For each cluster. */
  config: Record<string, string>
  heats: readonly Heat[]
  pairs: number
  size: Size
  /** Workloads that end nodes also use the warm clusters of the others. */
  isShared: boolean
  isJson: boolean
  told(line: string): void
}

type Task = { workload: Workload; heat: Comparison['heat'] }

const CONTENDER_OF = { embedded: 'library', processes: 'nats', tcp: 'tcp' } as const

/** Warm workloads with the same properties form a session, and come first. Any other task is alone. */
function sessionsOf(workloads: readonly Workload[], { ours, heats, isShared }: Plan): Task[][] {
  const shared = new Map<unknown, Task[]>()
  const alone: Task[][] = []
  for (const workload of workloads.filter((each) => ours.some(({ form }) => isOf(each, form)))) {
    if (workload.kind === 'system') {
      alone.push([{ workload, heat: 'own' }])
      continue
    }
    const { properties, endsNodes } = workload
    for (const heat of heats.filter((each) => workload.heats.includes(each))) {
      if (heat === 'cold' || (endsNodes && !isShared)) alone.push([{ workload, heat }])
      else shared.set(properties, [...(shared.get(properties) ?? []), { workload, heat }])
    }
  }
  return [...shared.values(), ...alone]
}

/** Leaves out a round in which one of the two has failed. */
function comparisonOf({ workload, heat }: Task, form: Form, runs: Outcome['runs'][string]) {
  const pairs = (runs?.[CONTENDER_OF[form]] ?? []).flatMap((ours, round) => {
    const theirs = runs?.kafka?.[round]
    return ours && theirs ? [{ ours, theirs }] : []
  })
  const side = (name: 'ours' | 'theirs') => pairs.map((pair) => pair[name])
  const { name, title } = workload
  return { workload: name, title, form, heat, theirs: side('theirs'), ours: side('ours') }
}

/** @returns whether every run succeeded */
export async function compare(workloads: readonly Workload[], plan: Plan): Promise<boolean> {
  const { size, isJson, told } = plan
  const theirs = watched(kafka, plan.config)
  const ours = plan.ours.map((system) => watched(system, plan.config))
  const systemOf = (contender: Contender) =>
    (ours.find(({ system }) => CONTENDER_OF[system.form] === contender) ?? theirs).system
  const compared: Comparison[] = []

  const anew =
    (workload: Workload): Trial['prepare'] =>
    async (contender) =>
    async (scope) => {
      const system = systemOf(contender)
      writeBack()
      touchMemory(size.scale)
      if (workload.kind === 'system') return workload.measure({ ...scope, ...size, system })
      return runnerOn(await started(system, scope, workload.properties))(workload, size)
    }

  const sessions = sessionsOf(workloads, plan).map((tasks) => {
    const warm = warmClusters({ systemOf, size })
    return tasks.map(({ workload, heat }): Trial => {
      const forms = plan.ours.map(({ form }) => form).filter((form) => isOf(workload, form))
      return {
        name: heat === 'own' ? workload.name : `${workload.name} ${heat}`,
        contenders: ['kafka', ...forms.map((form) => CONTENDER_OF[form])],
        rounds: plan.pairs,
        seconds: { prepare: 0, round: 0 },
        prepare: workload.kind === 'cluster' && heat === 'warm' ? warm(workload) : anew(workload),
        ended(runs) {
          const added = forms.map((form) => comparisonOf({ workload, heat }, form, runs))
          compared.push(...added)
          if (isJson) for (const each of added) console.log(JSON.stringify(each))
        },
      }
    })
  })
  const outcome: Outcome = { runs: {}, failures: [] }
  await runSchedule({ sessions, told }, outcome)
  const fences = { ours: sumOf(ours.map((one) => one.fences())), theirs: theirs.fences() }
  if (isJson) console.log(JSON.stringify({ fences }))
  else console.log(`${terminalTable(compared)}\n${fencesLine(fences)}`)
  return outcome.failures.length === 0
}
