/** In every tenth seed, work takes time. In half of these, producers flood a broker, in place of the usual faults. */

import { seededRandom } from '../../support/random.ts'
import { quietScript } from '../world/quiet-script.ts'
import type { FloodPlan, Script } from '../world/script.ts'

export function withBusyNodes(script: Script): Script {
  const { seed, shape } = script
  if (seed % 10 !== 8) return script
  const random = seededRandom(seed).fork('processors')
  if (seed % 20 === 8) {
    shape.costs = { requestMs: random.pick([0.1, 0.5, 1]), partitionMs: random.pick([0.5, 1, 3]) }
    return script
  }
  const flood = { producers: 10 + random.below(40), restarted: 1 + random.below(3) }
  return floodScript(seed, flood, {
    ...(shape.link && { link: shape.link }),
    ...(shape.nats && { nats: shape.nats }),
  })
}

/**
 * In every third seed, other threads validate most batches. Either the producers compress them, or the
 * brokers do.
 */
export function withThreads(script: Script): Script {
  if (script.seed % 3 !== 1) return script
  const random = seededRandom(script.seed).fork('threads')
  script.shape.threads = {
    inlineBytesMax: random.pick([0, 40]),
    jobMs: [0.1, random.pick([1, 20, 200])],
    deathRate: random.pick([0, 0.1]),
    count: 4,
    ...(script.seed % 2 === 0 && { threadBytesMax: 200 }),
  }
  const compression = random.pick(['lz4', 'snappy'] as const)
  if (random.chance(0.5)) script.shape.config['compression.type'] = compression
  else for (const producer of script.workload.producers) producer.compression = compression
  return script
}

export function floodScript(
  seed: number,
  flood: FloodPlan,
  links: Parameters<typeof quietScript>[1] = {},
): Script {
  const script = quietScript(seed, { ...links, replicas: [1, 2, 3] })
  script.shape.costs = { requestMs: 0.1, partitionMs: 0.5 }
  return { ...script, flood }
}
