/** Gives every tenth seed slow disks. Half of these have cold readers in place of faults. */
import { quietNetwork } from '../world/paths.ts'
import { seededRandom } from '../world/random.ts'
import type { Script } from '../world/script.ts'

export function withSlowDisks(script: Script): Script {
  const { seed, shape } = script
  if (seed % 10 !== 7) return script
  const random = seededRandom(seed).fork('disks')
  // Rates and logs are both a thousandth of real ones.
  shape.disk = { bytesPerMs: 5 + random.below(15), latencyMs: 1 + random.below(10) }
  return seed % 20 === 17 ? coldReadScript(script, 1 + random.below(6)) : script
}

export const coldReadScript = ({ seed, shape }: Script, coldReaders: number): Script => ({
  seed,
  shape: { ...shape, config: { 'default.replication.factor': String(shape.brokers) } },
  workload: {
    topics: [
      { name: 'first', partitions: 1, configs: {} },
      { name: 'cold', partitions: coldReaders, configs: {} },
    ],
    producers: [{ name: 'producer', acks: -1, inFlightMax: 5 }],
    groups: [],
  },
  network: { ...quietNetwork },
  faultyMs: 0,
  actions: [],
  coldReaders,
})
