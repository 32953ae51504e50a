import type { Cluster } from '../../testkit/cluster/type.ts'
import type { Kit } from '../../testkit/kit.ts'
import type { Programs } from './ports.ts'
import type { CheckSettings } from './types.ts'

export type Check = {
  cluster: Cluster
  kit: Kit
  programs: Programs
  settings: CheckSettings
  /** A sentence for each connection that the faults miss. All runs add to it. */
  uncovered: Set<string>
}

/** Such an application may keep work outside Kafka, and finish it later. */
export const mayHaveDatabase = ({ programs: { before, result, drive, proxies } }: Check): boolean =>
  Boolean(before ?? result ?? drive ?? proxies[0])
