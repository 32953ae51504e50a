/** Operations that wait for a state of the cluster. */
import { leaderFields } from '../kit/until.ts'
import { aboutAll, type Route, route, timeoutQuery, waitText } from './route.ts'

export const untilRoutes: Route[] = [
  route({
    method: 'GET',
    path: '/until/ready',
    summary: 'Answers when clients can use all running brokers',
    query: timeoutQuery,
    run: ({ cluster }, wait) => cluster.until.ready(wait),
  }),
  route({
    method: 'GET',
    path: '/until/topics/{topic}',
    summary: 'Answers when a topic exists, and each of its partitions has a leader',
    query: timeoutQuery,
    run: ({ cluster }, { topic, ...wait }) => cluster.until.topic(topic, wait),
  }),
  route({
    method: 'GET',
    path: '/until/topics/{topic}/in-sync',
    summary: 'Answers when all replicas of a topic are in sync',
    query: timeoutQuery,
    run: ({ cluster }, { topic, ...wait }) => cluster.until.inSync(topic, wait),
  }),
  route({
    method: 'GET',
    path: '/until/topics/{topic}/partitions/{partition}/leader',
    summary: 'Answers when a partition has a leader',
    query: aboutAll(leaderFields(), {
      is: 'This node',
      not: 'Another one than this node',
      ...waitText,
    }),
    returns: { leader: 2 },
    run: async ({ cluster }, { topic, partition, ...wanted }) => ({
      leader: await cluster.until.leader(topic, partition, wanted),
    }),
  }),
  route({
    method: 'GET',
    path: '/until/groups/{group}/state/{state}',
    summary: "Answers when a group is `Stable`, `Empty` or in another of Kafka's states",
    query: timeoutQuery,
    run: ({ cluster }, { group, state, ...wait }) => cluster.until.group(group, state, wait),
  }),
  route({
    method: 'GET',
    path: '/until/groups/{group}/lag/{records}',
    summary: 'Answers when a group has at most this many records left to read',
    query: timeoutQuery,
    run: ({ cluster }, { group, records, ...wait }) => cluster.until.lag(group, records, wait),
  }),
]
