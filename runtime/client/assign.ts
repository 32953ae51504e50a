/** Shares partitions among the members of a group, as Kafka's range assignor does. */

type Subscriber = { memberId: string; topics: readonly string[] }

/** The partitions of each member by topic. */
type Assignment = Map<string, { topic: string; partitions: number[] }[]>

/** Members that come first get one partition more if the numbers do not fit. */
export function rangeAssignment(
  subscribers: readonly Subscriber[],
  partitionCounts: ReadonlyMap<string, number>,
): Assignment {
  const assignment: Assignment = new Map(subscribers.map(({ memberId }) => [memberId, []]))
  const pairs = subscribers.flatMap(({ memberId, topics }) =>
    topics.map((topic) => ({ memberId, topic })),
  )
  for (const [topic, of] of Map.groupBy(pairs, (pair) => pair.topic)) {
    const members = of.map(({ memberId }) => memberId).sort()
    const count = partitionCounts.get(topic) ?? 0
    const least = Math.floor(count / members.length)
    const larger = count % members.length
    for (const [at, memberId] of members.entries()) {
      const from = at * least + Math.min(at, larger)
      const length = least + (at < larger ? 1 : 0)
      const partitions = Array.from({ length }, (_, index) => from + index)
      if (length > 0) assignment.get(memberId)?.push({ topic, partitions })
    }
  }
  return assignment
}
