/** A cluster for scenarios in which brokers load no replica before a request needs it. */
import type { SimNode } from './cluster.ts'
import { type Harness, quietScript } from './harness.ts'
import { type Script, SPARSE } from './script.ts'

/** The topic `sparse` has its partitions on the brokers 1, 2 and 3. Broker 1 leads them. */
export function unusedScript(
  seed: number,
  config: Record<string, string> = {},
  partitions = 3,
): Script {
  const script = quietScript(seed, {
    controllers: 1,
    config: { 'replica.unused.loaded.max': '0', 'min.insync.replicas': '1', ...config },
  })
  const replicas = Array.from({ length: partitions }, () => [1, 2, 3])
  script.workload.topics.push({ name: SPARSE, partitions, configs: {}, replicas })
  return script
}

/** The partitions of `sparse` that this broker has loaded. */
export const loadedAt = ({ parts }: SimNode): number[] =>
  [...(parts?.broker?.host.replicas.loaded() ?? [])]
    .filter(({ topic }) => topic === SPARSE)
    .map(({ partition }) => partition)

export const untilIsr = (harness: Harness, partition: number, size: number): Promise<void> =>
  harness.waitFor(
    20_000,
    `the ISR of partition ${partition} has ${size} members`,
    () => harness.partition(SPARSE, partition).isr.length === size,
  )
