/**
 * The quorum alone: three voters that append, fsync and commit records of 256 B.
 *
 * Both systems use the same linger: Kafka's default of 25 ms, and 0. Samsa's controllers never
 * linger, so the second case shows their behaviour.
 */
import { kafkaRaft, type RaftLoad, samsaRaft } from '../systems/raft-quorums.ts'
import type { OnSystem } from './workload.ts'

type Quorum = Pick<RaftLoad, 'throughput' | 'lingerMs'> & {
  name: string
  title: string
}

const quorum = ({ name, title, throughput, lingerMs }: Quorum): OnSystem => ({
  kind: 'system',
  name,
  title,
  // `samsa raft-perf` opens no listeners.
  forms: ['embedded', 'processes'],
  measure({ system, folder, scale }) {
    const load = {
      recordSize: 256,
      throughput,
      lingerMs,
      warmUpSeconds: Math.max(1, Math.round(60 * scale)),
      seconds: Math.max(2, Math.round(45 * scale)),
    }
    return system.name === 'Kafka' ? kafkaRaft(folder, load) : samsaRaft(folder, system.form, load)
  },
})

export const raftWorkloads: OnSystem[] = [
  quorum({
    name: 'raft',
    title: 'three voters, 5,000 records/s of 256 B, fsynced, append linger 25 ms on both sides',
    throughput: 5_000,
    lingerMs: 25,
  }),
  quorum({
    name: 'raft-linger-0',
    title: 'three voters, 5,000 records/s of 256 B, fsynced, append linger 0 on both sides',
    throughput: 5_000,
    lingerMs: 0,
  }),
  quorum({
    name: 'raft-throughput',
    title:
      'three voters, as many records of 256 B as they commit, fsynced, append linger 25 ms (Kafka is offered the most that it survives)',
    throughput: 0,
    lingerMs: 25,
  }),
]
