/**
 * A history before it is played: the cluster, the work of its clients, the behaviour of its links,
 * and each fault and operation with its time. A seed draws a script, `--shrink` makes one smaller,
 * and a named scenario is one that was written by hand or kept. Playing a script only draws the
 * durations of messages, syncs and timeouts, from the script's seed.
 */

import type { BulkPlan } from '../bulk/plan.ts'
import type { TransactionProtocol } from '../clients/transaction-requests.ts'
import type { ChangeFiles } from '../faults/change-files.ts'
import type { ClientFaultName } from '../faults/client-faults.ts'
import type { Damage } from '../faults/damage.ts'
import type { ZombieFault } from '../faults/zombie-faults.ts'
import type { MigrationPlan } from '../migration/plan.ts'
import type { ClusterShape } from './cluster.ts'
import type { NetworkFaults } from './paths.ts'
import type { Race } from './race.ts'

/**
 * A node by its id, or by its role at the time of the action: `controller`, or `leader of first-0`.
 */
export type Target = number | string

/** `as` is the name under which the fault was drawn, if that consists of several actions. */
export type Fault = { as?: string } & (
  | {
      do: 'kill' | 'powerCut' | 'wipe' | 'stop' | 'pause' | 'isolate' | 'clientCut'
      node: Target
      forMs: number
    }
  /** The node becomes the last in-sync replica of its partitions, and then loses power. */
  | { do: 'lastReplicaLoses'; node: Target; forMs: number }
  /** All nodes stop cleanly and hand nothing over, as those of a large embedded cluster do. */
  | { do: 'stopAll'; forMs: number }
  /** All nodes lose power at once. It needs `log.flush.before.commit`. */
  | { do: 'sitePowerCut'; forMs: number }
  /** No message gets from the nodes in `from` to those in `to`. */
  | { do: 'oneWay'; from: Target[]; to: Target[]; forMs: number }
  /** Messages of this kind from this node arrive only when the time is over; with `most`, only the first ones do. */
  | { do: 'delay'; node: Target; what: string; most?: number; forMs: number }
  /** Separates these nodes from all others. */
  | { do: 'halves'; nodes: Target[]; forMs: number }
  /**
   * All servers of the links restart. After a reconnect, it takes up to `gapMs` until the server
   * knows the subscriptions of a node.
   */
  | { do: 'serverRestart'; forMs: number; gapMs?: number }
  /** One of the servers stops. */
  | { do: 'serverLoss'; server: number; forMs: number }
  /**
   * The route between the servers breaks, so that a message reaches only nodes at the same server.
   */
  | { do: 'routeSplit'; forMs: number }
  /** The server closes the connections of the node and drops the messages that wait for it. */
  | { do: 'slowConsumer'; node: Target }
  /** The node loses the permission to publish, or to subscribe. */
  | { do: 'revoked'; node: Target; what: 'publish' | 'subscribe'; forMs: number }
  /** Slows the link of the node in both directions. */
  | { do: 'slowLink'; node: Target; bytesPerS: number; forMs: number }
  /** With `hangs`, no sync and no read in the background ends during the fault. */
  | { do: 'slowSync'; node: Target; syncMs: number; forMs: number; how?: 'hangs' }
  /** Work in slices takes as long as in a large cluster, and messages arrive between the slices. */
  | { do: 'slowTurns'; node: Target; turnMs: number; forMs: number }
  | { do: 'clockStep'; node: Target; byMs: number }
  /** The clocks of the node run faster than true time by this factor. */
  | { do: 'clockDrift'; node: Target; rate: number; forMs: number }
  | { do: 'reset' }
  /** An operator removes the voter with the id of this controller, or adds it if there is none. */
  | { do: 'changeVoters'; node: Target }
  /** Another process starts with the directories of a running node. */
  | { do: 'secondProcess'; node: Target }
  /** Another process starts with the same node id and with directories of its own. */
  | { do: 'namesake'; node: Target; forMs: number }
  /**
   * Calls of this kind fail in one of the log directories. If it is the first one, the node ends.
   * Otherwise the node continues with the others, and restarts when the time is over.
   */
  | {
      do: 'diskError'
      node: Target
      /** An index, modulo the number of the node's directories. */
      directory: number
      /** The failure begins with a call for a path that contains this, and hits the directory of that path. */
      firstIn?: string
      /** The path of the call before that one must contain this. */
      after?: string
      operation: 'read' | 'write' | 'sync'
      code: 'EIO' | 'ENOSPC' | 'EROFS'
      /** The share of the data that is written before the error. */
      share: number
      forMs: number
    }
  /** The node is killed, and restarts with an empty directory in place of this one. */
  | { do: 'replaceDirectory'; node: Target; directory: number; forMs: number }
  /** The node is killed, and restarts with damaged data on its disk. */
  | ({ do: 'bitFlip'; node: Target; forMs: number } & Damage)
  /** The node is killed, and restarts with one of its small files missing or empty. */
  | {
      do: 'fileLost'
      node: Target
      how: 'missing' | 'empty'
      seed: number
      /**
       * A pattern. The last file whose path matches it is lost, instead of a random one. The node must be able to
       * rebuild that file, so the checkers excuse nothing.
       */
      lastOf?: string
      forMs: number
    }
  /**
   * The node stops cleanly and restarts. Later it is killed, and restarts with the content that its
   * disk had at the clean stop. The copy of a voter leaves out the directory with the metadata log,
   * since an old vote breaks an assumption of Raft.
   */
  | { do: 'oldCopy'; node: Target; afterMs: number; forMs: number }
  /**
   * Reads of partition logs sometimes return old data. If the node reads again at once, it gets the
   * current data. The node keeps running.
   */
  | { do: 'staleRead'; node: Target; seed: number; forMs: number }
  | ChangeFiles
  | ZombieFault
  /** Clients that behave badly, see client-faults.ts. */
  | { do: ClientFaultName; node: Target; forMs: number }
  /** A client sends invalid requests. Their bytes come from this seed. */
  | { do: 'hostile'; node: Target; seed: number; forMs: number }
)

/** One batch. `label` makes its values unique. */
export type Produce = {
  do: 'produce'
  producer: string
  label: number
  topic: string
  partition: number
  bytes: number[]
}
/** A number after the name distinguishes the topics that are created and deleted. */
export type AdminOperation =
  | { do: 'createTopic' | 'createPartitions'; topic: string; partitions: number }
  | { do: 'deleteTopic'; topic: string }
  | { do: 'alterConfig'; topic: string; key: string; value: string }
  | { do: 'electLeader'; topic: string; partition: number }
  /** Deletes this share of the records that were read so far. */
  | { do: 'deleteRecords'; topic: string; partition: number; share: number }
  /** null cancels a current reassignment. */
  | { do: 'reassign'; topic: string; partition: number; replicas: number[] | null }
export type GroupOperation = {
  do: 'joinGroup' | 'leaveGroup' | 'killMember'
  group: string
  member: string
}
/** Requests of a transaction that are in flight together. */
export type TransactionRound = {
  partitions: number[]
  /** The number of records in each batch, for each of the partitions. */
  batches: number[]
  /** The round also commits an offset for these partitions. */
  offsets: number[]
}
export type TransactionPlan = {
  /** Each round begins when the one before is acknowledged. */
  rounds: TransactionRound[]
  /** EndTxn is sent this long after the last of several rounds has begun; if negative, before it. */
  overtakeMs?: number
  /** The first batches of an epoch are sent this long after AddPartitionsToTxn, without its response. */
  eagerMs?: number
  /** A copy of EndTxn arrives this long after the end. */
  repeatMs?: number
  /** With KIP-890, the producer sends this with its new epoch as soon as the transaction has ended. */
  next?: 'abort' | 'init'
  /** Before its end, the transaction also adds this topic, and an offset for it. */
  touches?: string
  /** The producer sends this many wrong requests before the end, and as many after it. */
  mistakes?: number
  /** The process before the newest one performs it, unless it knows that it is fenced. */
  isOfZombie?: boolean
  /** `none`: the producer dies before it ends the transaction. */
  end: 'commit' | 'abort' | 'none'
  /** The producer waits for this time before it ends the transaction. */
  holdMs: number
}
export type TransactionOperation =
  | ({ do: 'transact'; producer: string } & TransactionPlan)
  /** Starts another process with the same transactional id, or kills the newest one. */
  | { do: 'replaceTransactor' | 'killTransactor'; producer: string; keepsId?: boolean }
  | Denial
  /** A client takes this many producer ids from one broker. */
  | { do: 'takeProducerIds'; node: number; count: number }
  /** An operator unregisters a broker that still runs, so it registers again. */
  | { do: 'unregisterBroker'; node: number }
  /** An old producer sends offsets for a while. Its id belongs to this partition of `__transaction_state`. */
  | { do: 'commitAsOldProducer'; partition: number }
  | SingleTransaction
/** A new producer makes one unusual transaction. */
export type SingleTransaction = {
  do: 'transactOnce'
  id: string
  story: 'guessEpoch' | 'deleteOpenOffset' | 'skipFirstBatch' | 'abortDuringVerification'
}
/** The producer `suspect` begins a transaction, and this much later an ACL denies it one resource. */
export type Denial = {
  do: 'denyTransactor'
  resource: 'transactionalId' | 'topic' | 'group'
  protocol: TransactionProtocol
  afterMs: number
}
export type Growth = { do: 'growTopic'; partitions: number }
/** `directory` is an index, modulo the number of the node's log directories. */
export type LogMove = {
  do: 'moveLog'
  node: number
  topic: string
  partition: number
  directory: number
}
export type Operation =
  Produce | Growth | LogMove | Race | AdminOperation | GroupOperation | TransactionOperation

/**
 * The names of topics that are deleted and created again begin with this. Records are sent to them
 * by topic id.
 */
export const RECREATED = 'again-'

/** This topic begins with one partition, and gets more while a share group reads it. */
export const GROWING = 'growing'

/** Each partition of this topic is read only after its first record, so it stays unused for long. */
export const SPARSE = 'sparse'

/** Races grow, delete and create this topic. It is read as the sparse one is. */
export const SPARE = 'spare'

/** The topic of transactional producers. Others write to it, too. */
export const LEDGER = 'ledger'

/** The transactional id, the topic and the group of the producer that loses its rights. */
export const SUSPECT = 'suspect'

/** If a script has this compacted topic, a transactional producer writes to it. */
export const BALANCES = 'balances'

export type Action = Fault | Operation
export type Timed<A> = A & { at: number }

export type TopicSpec = {
  name: string
  partitions: number
  configs: Record<string, string>
  /** The replicas of each partition. If absent, the controller places them. */
  replicas?: number[][]
}
export type ProducerSpec = {
  name: string
  acks: -1 | 0 | 1
  inFlightMax: number
  /** The producer raises its epoch after this many records. If absent, never. */
  epochEvery?: number
  compression?: 'lz4' | 'snappy'
}
export type TransactorSpec = {
  /** The transactional id, and the group whose offsets it commits. */
  name: string
  protocol: TransactionProtocol
  /** Each process without `keepsId` takes a new transactional id, so no partition knows its producer. */
  changesId?: boolean
  /** The epochs of these new ids are nearly used up. */
  isWorn?: boolean
  /** Beside the worn ids, the coordinators find this many that have expired. */
  expiredIds?: number
  /** The cluster has transaction.version 0, so it must reject the newer protocol. */
  isRaisingRefused?: boolean
  /** The cluster forgets a transactional id within seconds. */
  mayExpire?: boolean
  /** Its group has a consumer of this protocol. */
  member?: 'classic' | 'consumer'
  /** The timestamps of its records lie this far in the past. So do those of an idempotent producer beside it. */
  ageMs?: number
}
export type GroupSpec = {
  id: string
  topic: string
  /**
   * Makes it a consumer group of KIP-848. 'plain' members only send heartbeats. 'varied' ones commit,
   * and some are static or use a regular expression. With 'migrating', half of them are classic.
   */
  members?: 'plain' | 'varied' | 'migrating'
  /** The group's clients do all that the protocol allows. Those of scenarios are predictable. */
  isDemanding?: boolean
}
export type Workload = {
  topics: TopicSpec[]
  streamsGroups?: GroupSpec[]
  producers: ProducerSpec[]
  groups: GroupSpec[]
  /** Producers that write to the topic `ledger` in transactions. */
  transactors?: TransactorSpec[]
  shareGroup?: GroupSpec
  /** A client creates groups, and deletes them or their offsets. */
  removesGroups?: boolean
  /** Consumers in the rack of this broker read the first partition of each topic (KIP-392). */
  nearest?: number
  /** Clients create and delete ACLs, and check that they hold. The nodes need an authorizer. */
  changesAcls?: boolean
  /** Each broker has a Schema Registry, and clients use them all. */
  registersSchemas?: boolean
  /** Clients ask the broker that they used last for metadata, and not a random one. */
  hasLoyalClients?: boolean
}

export type Script = {
  seed: number
  shape: ClusterShape
  workload: Workload
  /** The behaviour of all links during the phase with faults. */
  network: NetworkFaults
  /** The length of the phase with faults. */
  faultyMs: number
  /** Ordered by time, which counts from the moment when the topics exist. */
  actions: Timed<Action>[]
  /** Makes the history a migration from ZooKeeper. It has no workload, and its actions are faults. */
  migration?: MigrationPlan
  /** So many consumers read old records from a slow disk, before any fault. */
  coldReaders?: number
  /** Producers flood broker 1, before any fault. */
  flood?: FloodPlan
  /** Makes the history one of bulk work. Its shape has a line. */
  bulk?: BulkPlan
}

/** `restarted` is a node that is killed and started while the flood goes on. */
export type FloodPlan = { producers: number; restarted?: number }

/** @throws Error with one line that names the missing field */
export function parseScript(text: string): Script {
  const script = JSON.parse(text) as Partial<Script>
  for (const name of ['seed', 'shape', 'workload', 'network', 'faultyMs', 'actions'] as const) {
    if (script?.[name] === undefined) throw new Error(`a script has ${name}`)
  }
  return script as Script
}
