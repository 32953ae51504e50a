/** A node's replica of the metadata quorum, and the metadata image that follows from its log. */

import { serveQuorum } from '../../actors/apis/tables/quorum.ts'
import type { CommittedBatch } from '../../actors/metadata/committed.ts'
import { createLoader } from '../../actors/metadata/loader.ts'
import { watchClientActivity } from '../../actors/probe/client-activity.ts'
import { createProber, type Prober } from '../../actors/probe/probe.ts'
import { type HostedQuorum, hostQuorum, type QuorumOptions } from '../../actors/quorum/host.ts'
import type { Endpoint } from '../../transport/links/link.ts'
import { createTap } from '../../util/tap.ts'
import { withDynamic } from '../config/config.ts'
import { changedVotersOf } from '../storage/quorum/changed-voters.ts'
import { openQuorumStore } from '../storage/quorum/store.ts'
import { advertisedHost } from '../system/own-name.ts'
import type { NodeBase } from './base.ts'
import { endIfUnsupported, explainNewerRecord } from './features.ts'
import { watchMetadataSyncs } from './hanging-syncs.ts'
import { warnOfIgnoredConfigs } from './ignored-configs.ts'
import { warnOfOverriddenMinIsr } from './min-isr.ts'
import { metadataLogConfig, quorumConfig } from './quorum-config.ts'
import { findQuorum } from './quorum-finder.ts'

export type NodeMetadata = Awaited<ReturnType<typeof openMetadata>>

function startProbing(base: NodeBase, others: () => Iterable<Endpoint>) {
  const { clock, random, halt, transitions } = base
  const { bus, inboxes, natsStatus } = base.link
  if (bus === undefined) return {}
  // In one process, probes cost little, and a test may wait for a failover without any client.
  const activity =
    natsStatus &&
    inboxes &&
    watchClientActivity({ link: inboxes, clock, others, onActive: () => prober.wake() })
  const prober: Prober = createProber({
    link: bus,
    clock,
    random,
    halt,
    transitions,
    intervalMs: 50,
    // This is longer than a NATS client needs to reconnect, so a reconnect is no death.
    graceMs: 100 + bus.reconnectMs,
    stallMs: 200,
    witnesses: others,
    isIdle: activity?.isIdle,
  })
  base.lifecycle.onEnd(prober.close)
  return { prober, noteRequest: activity?.noteRequest }
}

export async function openMetadata(base: NodeBase) {
  const { node, lifecycle, clock, halt } = base
  const { nodeId } = node
  const changedVoters = changedVotersOf(base.directories.metadata.disk, node)
  const syncs = watchMetadataSyncs(base.directories, base)
  const store = await lifecycle.unlessHalted(
    openQuorumStore({
      directories: syncs.directories,
      clock,
      logger: base.log,
      halt: base.halt,
      config: metadataLogConfig(node),
    }),
  )
  const { prober, noteRequest } = startProbing(base, others)
  const quorum = await joinQuorum(base, store, { prober, changedVoters })
  const leader = leaderOf(quorum)
  const fault = (why: unknown) => halt(explainNewerRecord(why))
  const loader = createLoader({ quorum, config: node.config, log: base.log, fault })
  const config = withDynamic(node, () => ({
    clusterDefaults: loader.image().configs({ type: 'broker', name: '' }),
    broker: loader.image().configs({ type: 'broker', name: String(nodeId) }),
  }))
  base.showCluster({ voters: quorum.voters, image: loader.image, config })
  loader.listen(endIfUnsupported(node.roles.broker, halt))
  // An embedded cluster first applies a changed value, and then checks it itself.
  if (node.roles.broker && !base.isEmbedded) loader.listen(warnOfOverriddenMinIsr(config, base.log))
  if (node.roles.broker) loader.listen(warnOfIgnoredConfigs(nodeId, base.log))
  const commits = createTap<CommittedBatch>(base.log)
  quorum.listen({
    ...loader,
    handleCommit(batch) {
      loader.handleCommit(batch)
      commits.report(batch)
    },
  })

  function* others(): Generator<Endpoint> {
    const { brokers, controllers } = loader.image()
    for (const { id, incarnationId } of [...brokers().values(), ...controllers().values()]) {
      if (id !== nodeId) yield { nodeId: id, incarnationId }
    }
  }
  const kraftVersion = () => quorum.rpc.replica.voterSets.kraftVersion()
  return {
    store,
    syncs,
    prober,
    noteRequest,
    quorum,
    leader,
    loader,
    commits,
    config,
    kraftVersion,
  }
}

async function joinQuorum(
  base: NodeBase,
  store: Awaited<ReturnType<typeof openQuorumStore>>,
  more: Pick<QuorumOptions, 'prober' | 'changedVoters'>,
): Promise<HostedQuorum> {
  const { node, formatting, lifecycle, clock, log, link, halt } = base
  const isJoining = store.snapshots().length === 0 && node.staticVoters.length === 0
  const finder = findQuorum(node.bootstrapServers, {
    clock,
    log,
    link,
    halt,
    knowsVoters: !isJoining,
  })
  lifecycle.onEnd(finder.stop)
  const endpoints = node.listeners.advertisedController.map(async (listener) => ({
    ...listener,
    host: await advertisedHost(listener.host),
  }))
  const listenerName =
    node.config.list('controller.listener.names')[0]?.toUpperCase() ?? 'CONTROLLER'
  const quorum = hostQuorum({
    clusterId: formatting.clusterId,
    self: { id: node.nodeId, directoryId: formatting.metadataDirectoryId },
    endpoints: await lifecycle.unlessHalted(Promise.all(endpoints)),
    staticVoters: node.staticVoters.map(({ id, host, port }) => ({
      id,
      endpoints: [{ name: listenerName, host, port }],
    })),
    bootstrapIds: () => finder.ids(),
    store,
    log: store.log,
    link,
    clock,
    expiryNow: base.expiry.expiryNow,
    random: base.random,
    halt,
    ...more,
    transitions: base.transitions,
    logger: base.loggers.of('quorum'),
    config: quorumConfig(node),
  })
  serveQuorum(quorum)
  lifecycle.onKill(quorum.abandon)
  return quorum
}

function leaderOf(quorum: HostedQuorum) {
  const listeners: (() => void)[] = []
  quorum.listen({
    handleCommit() {},
    handleLoadSnapshot() {},
    handleLeaderChange() {
      for (const listener of listeners) listener()
    },
  })
  return {
    current: () => quorum.leaderAndEpoch(),
    onChange: (listener: () => void) => void listeners.push(listener),
    known: () =>
      new Promise<void>((resolve) => {
        const look = () => {
          if (quorum.leaderAndEpoch().leaderId >= 0) resolve()
        }
        listeners.push(look)
        look()
      }),
  }
}
