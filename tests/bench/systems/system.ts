/**
 * The systems that are compared: three combined nodes with replication factor 3 on this machine,
 * with the same properties. Kafka and Samsa differ in how nodes are started and which processes
 * count.
 */

/** 'processes' talk over NATS. 'tcp' are processes that talk as Kafka's do. */
export type Form = 'processes' | 'embedded' | 'tcp'

export type System = {
  name: 'Kafka' | 'Samsa'
  form: Form
  /**
   * Formats new directories and starts the nodes. Resolves when the processes run, which is before they
   * serve.
   *
   * @param extra properties in addition to the common ones
   */
  create(dir: string, extra?: Record<string, string>): Promise<Cluster>
}

export type Cluster = {
  bootstrap: string
  /** The listener of node 1 for logins, in a cluster with the properties `withScram`. */
  scramAddress?: string | undefined
  /** All processes that serve: the nodes in the order of their ids, and then a NATS server. */
  pids(): number[]
  /** Starts all nodes with their existing directories. Resolves at once. */
  start(): Promise<void>
  /** kill -9 of the process, or of a node in it. */
  kill(node: number): Promise<void>
  killAll(): Promise<void>
  /** Controlled shutdown of one node. */
  stop(node: number): Promise<void>
  restart(node: number): Promise<void>
  /** Controlled shutdown of all nodes at once. Those that take longer than the timeout are killed. */
  stopAll(timeoutMs?: number): Promise<void>
  close(): Promise<void>
  /** The process of an embedded cluster. */
  host?: {
    /** The longest stall of the event loop since the previous call, or since the start. */
    longestStallMs(): Promise<number>
    /** Stops all nodes, but not the process. */
    stopNodes(): Promise<void>
  }
}

/** The same for both. Everything else has its default, which is Kafka's. */
export const properties: Record<string, string> = {
  'default.replication.factor': '3',
  'min.insync.replicas': '2',
  'offsets.topic.replication.factor': '3',
  'offsets.topic.num.partitions': '8',
  'share.coordinator.state.topic.num.partitions': '8',
  'share.coordinator.state.topic.min.isr': '2',
  'group.initial.rebalance.delay.ms': '0',
}

/** Samsa then acknowledges records from the page cache, as Kafka does. Without it, all its clusters here sync. */
export const WITHOUT_SYNCS = { 'log.flush.before.commit': 'false' }

export const nodeIds = [1, 2, 3]
