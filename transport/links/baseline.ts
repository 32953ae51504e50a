/**
 * The versions that every release serves on a bus, so they need no negotiation.
 *
 * Never change this table: the nodes of 0.7 send these versions without asking.
 * `tests/real/rolling-upgrade.test.ts` checks that they also serve them.
 */
import type { Versions } from '../protocol/codec.ts'

/** By the name of the API, because two inboxes share the key of Fetch. */
export type VersionTable = ReadonlyMap<string, Versions>

export const baselineVersions: VersionTable = new Map(
  Object.entries<Versions>({
    // The quorum
    'Fetch.metadata': [18, 18],
    Vote: [2, 2],
    BeginQuorumEpoch: [1, 1],
    EndQuorumEpoch: [1, 1],
    FetchSnapshot: [1, 1],
    AddRaftVoter: [1, 1],
    RemoveRaftVoter: [0, 0],
    UpdateRaftVoter: [0, 0],
    // Brokers
    Produce: [3, 13],
    Fetch: [4, 18],
    ListOffsets: [1, 11],
    AddPartitionsToTxn: [0, 5],
    WriteTxnMarkers: [1, 2],
    InitializeShareGroupState: [0, 0],
    ReadShareGroupState: [0, 0],
    WriteShareGroupState: [0, 1],
    DeleteShareGroupState: [0, 0],
    ReadShareGroupStateSummary: [0, 1],
    StartFetching: [0, 0],
    ListUnusedReplicas: [0, 0],
    ReadReplicas: [0, 0],
    // Controllers
    ApiVersions: [0, 5],
    CreateTopics: [2, 7],
    AlterPartition: [2, 3],
    Envelope: [0, 0],
    BrokerRegistration: [0, 4],
    BrokerHeartbeat: [0, 2],
    AllocateProducerIds: [0, 0],
    ControllerRegistration: [0, 0],
    AssignReplicasToDirs: [0, 0],
    DescribeMigration: [0, 0],
    // Controllers, only in an Envelope
    DeleteTopics: [1, 6],
    CreateAcls: [1, 3],
    DeleteAcls: [1, 3],
    AlterConfigs: [0, 2],
    CreatePartitions: [0, 3],
    CreateDelegationToken: [1, 3],
    RenewDelegationToken: [1, 2],
    ExpireDelegationToken: [1, 2],
    ElectLeaders: [0, 2],
    IncrementalAlterConfigs: [0, 1],
    AlterPartitionReassignments: [0, 1],
    ListPartitionReassignments: [0, 0],
    AlterClientQuotas: [0, 1],
    AlterUserScramCredentials: [0, 0],
    DescribeQuorum: [0, 2],
    UpdateFeatures: [0, 2],
    UnregisterBroker: [0, 0],
    UnregisterController: [0, 0],
  }),
)

export const isInBaseline = (api: string, version: number): boolean =>
  version <= (baselineVersions.get(api)?.[1] ?? -1)
