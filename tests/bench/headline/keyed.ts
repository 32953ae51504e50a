/** The trials with keyed records and three groups, with and without syncs. They share their clusters. */
import { started } from '../clusters.ts'
import { BUSY_PARTITIONS, KEYED, steady } from '../day/phases.ts'
import { PROMPT_RETENTION, usedTopic } from '../day/stage.ts'
import { WARM_STEP_SECONDS, warmUntilLevel } from '../day/warm-up.ts'
import { touchMemory, writeBack } from '../gauge.ts'
import { load } from '../load.ts'
import { type Contender, isKafka, type Trial } from '../schedule.ts'
import type { Scope } from '../scope.ts'
import { kafka } from '../systems/kafka.ts'
import { samsaCommand } from '../systems/samsa-command.ts'
import { samsaProcesses } from '../systems/samsa-processes.ts'
import { type Cluster, WITHOUT_SYNCS } from '../systems/system.ts'
import { FEWER_PARTITIONS, type Sizes, type WarmUps } from './results.ts'

/** Kafka's default of `flush.messages`. */
const NEVER = '9223372036854775807'

let topics = 0

/** A cluster has one topic at a time, since idle partitions slow Kafka's followers down. */
function runnerOn(cluster: Cluster, scale: number) {
  let topic: { t: string; partitions: number } | undefined
  async function deleteTopic() {
    if (topic !== undefined) await load(cluster.bootstrap, 'delete', { t: topic.t })
    topic = undefined
  }
  async function run(contender: Contender, partitions: number, seconds: number) {
    if (topic?.partitions !== partitions) await deleteTopic()
    if (topic === undefined) {
      topic = { t: `keyed-${topics++}`, partitions }
      await usedTopic(cluster, topic.t, Math.ceil(partitions * scale))
    }
    const { t } = topic
    if (isKafka(contender)) {
      const set = `flush.messages=${contender === 'syncingKafka' ? 1 : NEVER}`
      await load(cluster.bootstrap, 'configure', { t, set })
    }
    const writesGigabytes = partitions < BUSY_PARTITIONS
    writeBack()
    if (writesGigabytes) touchMemory(scale)
    const measures = await steady(cluster, { ...KEYED, t }, seconds)
    if (writesGigabytes) await deleteTopic()
    return measures
  }
  return { run, deleteTopic }
}

export function keyedTrials({ scale, keyedSeconds }: Sizes, warmUps: WarmUps): Trial[] {
  const runners = new Map<Contender, Promise<ReturnType<typeof runnerOn>>>()

  async function startWarm(contender: Contender, session: Scope, tell: (what: string) => void) {
    const system =
      contender === 'kafka' ? kafka : contender === 'samsa' ? samsaCommand() : samsaProcesses
    const properties = { ...PROMPT_RETENTION, ...(contender === 'unsynced' && WITHOUT_SYNCS) }
    const runner = runnerOn(await started(system, session, { [system.name]: properties }), scale)
    const step = (seconds: number) => runner.run(contender, BUSY_PARTITIONS, seconds)
    if (contender === 'kafka' && scale >= 1) {
      warmUps.kafka = await warmUntilLevel(
        () => step(WARM_STEP_SECONDS),
        (what) => tell(`Kafka ${what}`),
      )
    } else await step(keyedSeconds)
    return runner
  }

  const on =
    (partitions: number): Trial['prepare'] =>
    async (contender, session, tell) => {
      // The setting of a topic makes Kafka sync, so one warm-up of the JVMs serves both.
      const owner = isKafka(contender) ? 'kafka' : contender
      const starting = runners.get(owner) ?? startWarm(owner, session, tell)
      runners.set(owner, starting)
      const runner = await starting
      const run = () => runner.run(contender, partitions, keyedSeconds)
      if (partitions !== BUSY_PARTITIONS) await runner.deleteTopic()
      // Larger batches and syncs run code that the JVMs have not compiled yet.
      if (contender === 'syncingKafka' || (contender === 'kafka' && partitions !== BUSY_PARTITIONS))
        await run()
      return run
    }

  const contenders = ['kafka', 'syncingKafka', 'nats', 'unsynced'] as const
  return [
    {
      name: 'busy',
      contenders: [...contenders, 'samsa'],
      rounds: 3,
      seconds: { prepare: 560, round: 55 },
      prepare: on(BUSY_PARTITIONS),
    },
    ...FEWER_PARTITIONS.map((partitions) => ({
      name: `busy-${partitions}`,
      contenders,
      rounds: 3,
      seconds: { prepare: 30, round: 45 },
      prepare: on(partitions),
    })),
  ]
}
