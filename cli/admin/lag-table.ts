import type { GroupLag } from '../../runtime/client/lag.ts'
import { totalOf } from '../../util/lists.ts'
import { table } from '../output/table.ts'

export const lagTable = (groups: readonly GroupLag[]): string =>
  table(
    ['GROUP', 'TOPIC', 'PARTITION', 'COMMITTED', 'END OFFSET', 'LAG'],
    groups.flatMap(({ group, partitions }) =>
      partitions.map(({ topic, partition, committed, end, lag }) => [
        group,
        topic,
        partition,
        committed,
        end,
        lag,
      ]),
    ),
  )

/** One line for each topic of a group. Its lag is unknown if a partition has no leader. */
export const lagSummary = (groups: readonly GroupLag[]): string =>
  table(
    ['GROUP', 'STATE', 'TOPIC', 'PARTITIONS', 'LAG'],
    groups.flatMap(({ group, state, partitions }) =>
      [...Map.groupBy(partitions, ({ topic }) => topic)].map(([topic, ofTopic]) => [
        group,
        state,
        topic,
        ofTopic.length,
        totalOf(ofTopic.map(({ lag }) => lag)),
      ]),
    ),
  )
