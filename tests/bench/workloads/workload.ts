/** A workload: the work, and the figures that it measures. */
import type { Scope } from '../scope.ts'
import type { Cluster, Form, System } from '../systems/system.ts'

/** Figures by name. Except for `throughput`, smaller is better. */
export type Measures = Record<string, number>

export type Figure = { title: string; unit: string }

export const figures: Record<string, Figure> = {
  throughput: { title: 'throughput', unit: 'k records/s' },
  transactions: { title: 'transactions', unit: '1/s' },
  cpu: { title: 'CPU', unit: 's per M records' },
  cpuSeconds: { title: 'CPU', unit: 's' },
  cores: { title: 'CPU', unit: 'cores' },
  p50: { title: 'p50', unit: 'ms' },
  p75: { title: 'p75', unit: 'ms' },
  p99: { title: 'p99', unit: 'ms' },
  p999: { title: 'p99.9', unit: 'ms' },
  time: { title: 'time', unit: 's' },
  create: { title: 'create', unit: 's' },
  delete: { title: 'delete', unit: 's' },
  gap: { title: 'longest gap', unit: 's' },
  memory: { title: 'memory', unit: 'MB' },
  growth: { title: 'memory of the last third to that of the second', unit: 'ratio' },
  minutes: { title: 'duration', unit: 'min' },
  peak: { title: 'peak memory', unit: 'MB' },
  load: { title: 'CPU at rest', unit: '% of a core' },
  clientCpu: { title: 'CPU of the client', unit: 's' },
  clientCores: { title: 'CPU of the client', unit: 'cores' },
}

export type Heat = 'cold' | 'warm'

/** A new topic in a running cluster. */
export type Bench = {
  cluster: Cluster
  topic: string
  /** 1, or a fraction for a quick run. It scales the numbers of records and seconds. */
  scale: number
  /** Loads should last an hour instead of minutes. */
  isHour: boolean
  /** Runs `work`, and measures what the servers' processes used meanwhile. */
  used<T>(work: () => Promise<T>): Promise<{ answer: T; cpu: number; peak: number }>
}

type Common = {
  name: string
  title: string
  /** If absent: both. */
  forms?: Form[]
}

/** Runs in a running cluster, on its own topic. */
export type OnCluster = Common & {
  kind: 'cluster'
  heats: Heat[]
  partitions: number
  /** If absent: three. */
  replicas?: number
  /** Properties of only one system. The title names them. */
  properties?: Partial<Record<System['name'], Record<string, string>>>
  /** The work takes so long, or is so rare, that rounds before it would change nothing. */
  isWarmAnyway?: true
  /** Workloads of one family run the same code, so the warm-up of the first serves all. */
  family?: string
  /** Leaves its topic as it was, so all runs in one cluster read the same records. */
  onlyReads?: true
  /** Kills or stops nodes, so the next workload on the same cluster would find cold ones. */
  endsNodes?: true
  /** Not measured. */
  prepare?(bench: Bench): Promise<void>
  measure(bench: Bench): Promise<Measures>
}

/** Starts and ends its own clusters. */
export type OnSystem = Common & {
  kind: 'system'
  measure(start: Scope & { system: System; scale: number }): Promise<Measures>
}

export type Workload = OnCluster | OnSystem

export const isOf = ({ forms }: Workload, form: Form): boolean => forms?.includes(form) ?? true
