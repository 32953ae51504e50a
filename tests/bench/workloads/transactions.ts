/** Transactions of 100 records, and how soon consumers with `read_committed` see them. */
import { load } from '../load.ts'
import type { OnCluster } from './workload.ts'

const RECORDS = 100

const transactionsOf = (producers: number, count: number): OnCluster => ({
  kind: 'cluster',
  name: `transactions-${producers}`,
  title: `transactions of ${RECORDS} records of 100 B, ${producers} producer${producers === 1 ? '' : 's'}`,
  heats: ['warm'],
  partitions: 6,
  async measure({ cluster, topic, scale, used }) {
    const transactions = Math.max(20, Math.round(count * scale))
    const { answer, cpu } = await used(() =>
      load(cluster.bootstrap, 'transact', {
        t: topic,
        n: transactions * RECORDS,
        s: 100,
        producers,
      }),
    )
    const { perSecond = 0, p50 = 0, p99 = 0, clientCpu } = answer
    return {
      transactions: perSecond,
      p50,
      p99,
      cpu: (cpu / (transactions * RECORDS)) * 1e6,
      clientCpu,
    }
  },
})

/** Ten producers come first, because a single one is too slow on Kafka to warm its JVMs. */
export const transactionWorkloads = [transactionsOf(10, 4_000), transactionsOf(1, 400)]
