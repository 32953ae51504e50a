/** Answers the requests of leaders about partitions that this follower may not have loaded. */
import type { Link } from '../../transport/links/link.ts'
import { refuse } from '../../transport/protocol/errors.ts'
import { ListUnusedReplicas, StartFetching } from '../../transport/schemas/unused-replicas.ts'
import { InvariantError } from '../common/invariant.ts'
import type { Hosting } from './hosting.ts'
import { STARTS_MAX } from './start-fetching.ts'
import { CANDIDATES_MAX } from './unused-isrs.ts'

type Ports = {
  link: Link
  brokerEpoch(): number
  hosting: Pick<Hosting, 'find' | 'isUnusedIn'>
  halt(why: unknown): void
}

export function serveLeaders({ link, brokerEpoch, hosting, halt }: Ports): void {
  link.serve(StartFetching, [0, 0], ({ topics }) => {
    checkSize(topics, STARTS_MAX)
    try {
      // A loaded follower fetches from the leader that its own image names.
      for (const { topicId, partitions } of topics) {
        for (const partition of partitions) hosting.find({ topicId, partition })
      }
    } catch (error) {
      if (error instanceof InvariantError) halt(error)
      throw error
    }
    return {}
  })

  link.serve(ListUnusedReplicas, [0, 0], ({ topics }) => {
    checkSize(topics, CANDIDATES_MAX)
    return {
      brokerEpoch: brokerEpoch(),
      topics: topics.map(({ topicId, partitions }) => ({
        topicId,
        partitions: partitions
          .filter(({ partition, leaderEpoch }) =>
            hosting.isUnusedIn({ topicId, partition }, leaderEpoch),
          )
          .map(({ partition }) => partition),
      })),
    }
  })
}

function checkSize(topics: readonly { partitions: readonly unknown[] }[], max: number): void {
  const count = topics.reduce((sum, { partitions }) => sum + partitions.length, 0)
  if (count > max)
    refuse('INVALID_REQUEST', `${count} partitions are more than the limit of ${max}`)
}
