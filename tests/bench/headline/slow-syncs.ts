/** The trial `slow-syncs`: the latency of Samsa on a disk whose syncs take some milliseconds. */
import { join } from 'node:path'
import { root, run } from '../../support/processes.ts'
import { started } from '../clusters.ts'
import { BUSY_PARTITIONS, KEYED, LIVE, steady } from '../day/phases.ts'
import { usedTopic } from '../day/stage.ts'
import { writeBack } from '../gauge.ts'
import { load } from '../load.ts'
import type { Trial } from '../schedule.ts'
import { processesOf, samsaCli } from '../systems/samsa-processes.ts'
import { WITHOUT_SYNCS } from '../systems/system.ts'
import { PACED_RATE, type Sizes, SYNC_DELAY_MS } from './results.ts'

const SINGLE = { t: 'single', n: 200, s: 100, linger: 0 }

const TIME_A_SYNC = `const fd = fs.openSync(process.argv[1], 'w')
const began = performance.now()
fs.fdatasync(fd, () => console.log(performance.now() - began))`

/** @returns a command that runs its arguments with slow syncs */
async function buildDelay(dir: string): Promise<string[]> {
  const library = join(dir, 'slow-syncs.so')
  const source = join(root, 'tests/bench/headline/slow-syncs.c')
  await run('cc', ['-shared', '-fPIC', '-O', `-DDELAY_MS=${SYNC_DELAY_MS}`, '-o', library, source])
  // With io_uring, Node would sync without the C library.
  const variables = [`LD_PRELOAD=${library}`, 'UV_USE_IO_URING=0']
  const [ms] = await run('env', [...variables, process.execPath, '-e', TIME_A_SYNC, `${dir}/probe`])
  if (!(Number(ms) >= SYNC_DELAY_MS)) throw new Error(`a delayed sync took only ${ms} ms`)
  return ['env', ...variables]
}

export function slowSyncs({ scale, keyedSeconds }: Sizes): Trial {
  let delay: Promise<string[]> | undefined
  return {
    name: 'slow-syncs',
    contenders: ['nats', 'unsynced'],
    rounds: 3,
    seconds: { prepare: 40, round: 28 },
    async prepare(contender, session) {
      delay ??= buildDelay(session.folder)
      const system = processesOf(samsaCli, 'processes', await delay)
      const properties = contender === 'unsynced' ? { Samsa: WITHOUT_SYNCS } : {}
      const cluster = await started(system, session, properties)
      await load(cluster.bootstrap, 'create', { t: SINGLE.t, p: 1 })
      await usedTopic(cluster, LIVE, Math.ceil(BUSY_PARTITIONS * scale))
      const paced = () => steady(cluster, { ...KEYED, rate: PACED_RATE }, keyedSeconds)
      await paced()
      return async () => {
        writeBack()
        const { writeP50: single = Number.NaN } = await load(cluster.bootstrap, 'echo', SINGLE)
        return { single, ...(await paced()) }
      }
    },
  }
}
