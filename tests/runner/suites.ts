/**
 * Says in which run each suite is, and what it needs of the machine.
 *
 * A new suite needs no entry: it gets those of its directories. Give it one if it takes five seconds
 * or more. `npm test -- --table WORD` shows its time, and how much of that it computes.
 */
import type { Run } from '../support/run.ts'

/**
 * - `core`: it computes most of the time.
 * - `waits`: it uses less than half a core, so it runs beside those that compute.
 * - `alone`: it measures, or kills nodes under load. Only `spare` suites run beside it.
 * - `spare`: its result does not depend on real time. It gets the CPU time that the others leave.
 */
export type Need = 'core' | 'waits' | 'alone' | 'spare'

export type Traits = {
  /** The shortest run that has the suite: `short` below five seconds, else `ci`. `all` is only for repetitions. */
  run: Run
  needs: Need
  /** The usual duration. The longest suites start first, so that none is left over at the end. */
  seconds: number
  /** False for suites that import all files of a directory while they run. */
  isBundled: boolean
  /** Its modules must load in the order of their imports, which bundles with shared files do not keep. */
  needsImportOrder?: true
  /** It may share a process with others of its directory. `pools.ts` knows the usual reasons against that. */
  isPooled: boolean
  /** It installs packages, and may need the certificates of `NODE_EXTRA_CA_CERTS` for that. */
  usesNpm?: true
}

const LONG_SECONDS = 5

const usual: Omit<Traits, 'run'> = {
  needs: 'core',
  seconds: 1,
  isBundled: true,
  isPooled: true,
}

/** By the beginning of a suite's path. A longer beginning overrides a shorter one. */
export const traitsByPath: Record<string, Partial<Traits>> = {
  // It changes where the commands write their help, and TypeScript finds its program by its own path.
  'tests/unit/docs/reference.test.ts': { isPooled: false, isBundled: false, seconds: 5 },
  // It replaces the times of the process.
  'tests/unit/runtime/storage/prefetch-worker.test.ts': { isPooled: false },
  // It replaces functions of node:fs before the product loads.
  'tests/unit/runtime/storage/hanging-calls.test.ts': { isPooled: false, needsImportOrder: true },
  // A walk patches XState and its chart, before the product makes copies of that.
  'tests/charts/': { isPooled: false, needsImportOrder: true },
  'tests/charts/broken-quorum.test.ts': { seconds: 7 },
  'tests/charts/quorum.test.ts': { seconds: 12 },
  'tests/charts/every-chart.test.ts': { isBundled: false },
  'tests/charts/page.test.ts': { isBundled: false },
  'tests/charts/drawings.test.ts': { isBundled: false },
  'tests/charts/stately.test.ts': { isBundled: false },
  'tests/charts/silence.test.ts': { isBundled: false },

  'tests/simulation/': { needs: 'spare' },
  'tests/simulation/suites/': { isPooled: false },
  'tests/simulation/mutants/': { isPooled: false },
  'tests/simulation/checkers/cost.test.ts': { seconds: 10 },
  'tests/simulation/faults/': { seconds: 20 },
  'tests/simulation/mutants/fit.test.ts': { needs: 'core' },
  'tests/simulation/mutants/shrink.test.ts': { seconds: 5 },
  'tests/simulation/simulation.test.ts': { seconds: 20 },
  'tests/simulation/suites/first-histories.test.ts': { seconds: 10 },
  'tests/simulation/suites/warnings.test.ts': { seconds: 8 },
  'tests/simulation/suites/more-seeds-': { run: 'all', seconds: 200 },
  'tests/simulation/suites/mutants.test.ts': { seconds: 550 },
  'tests/simulation/suites/scenarios-and-seeds.test.ts': { seconds: 460 },
  'tests/simulation/world/nats-socket.test.ts': { needs: 'waits', seconds: 5 },
  'tests/simulation/world/trace.test.ts': { seconds: 7 },
  'tests/simulation/world/transitions.test.ts': { seconds: 8 },

  'tests/cluster/actors/security/stores.test.ts': { seconds: 10 },
  'tests/cluster/actors/share-partition/new-leader.test.ts': { needs: 'waits', seconds: 5 },
  'tests/cluster/check/applications.test.ts': { needs: 'waits', seconds: 65 },
  'tests/cluster/check/command.test.ts': { needs: 'waits', seconds: 40 },
  'tests/cluster/check/services.test.ts': { needs: 'waits', seconds: 130 },
  'tests/cluster/cli/admin-commands.test.ts': { seconds: 15 },
  'tests/cluster/cli/admin.test.ts': { run: 'ci' },
  'tests/cluster/cli/authorizers.test.ts': { needs: 'waits', seconds: 20 },
  'tests/cluster/cli/completion.test.ts': { seconds: 5 },
  'tests/cluster/cli/confirmations.test.ts': { seconds: 10 },
  'tests/cluster/cli/container/hashed-id.test.ts': { needs: 'waits', seconds: 15 },
  'tests/cluster/cli/container/lost-volume.test.ts': { needs: 'waits', seconds: 60 },
  'tests/cluster/cli/container/zookeeper-brokers.test.ts': {
    needs: 'waits',
    seconds: 30,
  },
  'tests/cluster/cli/copy': { seconds: 8 },
  'tests/cluster/cli/cut-off-broker.test.ts': { needs: 'waits', seconds: 7 },
  'tests/cluster/cli/drain.test.ts': { seconds: 10 },
  'tests/cluster/cli/echoed-secrets.test.ts': { seconds: 5 },
  'tests/cluster/cli/elect.test.ts': { seconds: 10 },
  'tests/cluster/cli/failing-disk.test.ts': { needs: 'waits', seconds: 25 },
  'tests/cluster/cli/init.test.ts': { seconds: 8 },
  'tests/cluster/cli/inspector.test.ts': { needs: 'waits', seconds: 5 },
  'tests/cluster/cli/kafka-scripts.test.ts': { needs: 'waits', seconds: 15 },
  'tests/cluster/cli/launchers.test.ts': { needs: 'waits', seconds: 15 },
  'tests/cluster/cli/lockout.test.ts': { seconds: 6 },
  'tests/cluster/cli/mistakes.test.ts': { seconds: 15 },
  'tests/cluster/cli/nodes.test.ts': { needs: 'waits', seconds: 10 },
  'tests/cluster/cli/open-files.test.ts': { needs: 'waits', seconds: 10 },
  'tests/cluster/cli/pipes.test.ts': { seconds: 25 },
  'tests/cluster/cli/raft-perf.test.ts': { seconds: 5 },
  'tests/cluster/cli/recover-quorum.test.ts': { needs: 'waits', seconds: 25 },
  'tests/cluster/cli/run.test.ts': { seconds: 10 },
  'tests/cluster/cli/samsa.test.ts': { seconds: 9 },
  'tests/cluster/cli/schemas.test.ts': { seconds: 5 },
  'tests/cluster/cli/secrets.test.ts': { seconds: 15 },
  'tests/cluster/cli/setup.test.ts': { seconds: 5 },
  'tests/cluster/cli/start.test.ts': { seconds: 15 },
  'tests/cluster/cli/unregister.test.ts': { seconds: 5 },
  'tests/cluster/cli/validate-nats.test.ts': { needs: 'waits', seconds: 20 },
  'tests/cluster/console/access.test.ts': { needs: 'waits', seconds: 20 },
  'tests/cluster/console/administration.test.ts': { seconds: 5 },
  'tests/cluster/console/zombie-lesson.test.ts': { needs: 'waits', seconds: 8 },
  'tests/cluster/console/groups/': { run: 'ci', seconds: 3 },
  'tests/cluster/playground/runs.test.ts': { needs: 'spare', seconds: 14 },
  'tests/cluster/playground/tour.test.ts': { needs: 'spare', seconds: 5 },
  'tests/cluster/runtime/large-batches.test.ts': { seconds: 12 },
  'tests/cluster/runtime/warnings.test.ts': { seconds: 6 },
  'tests/cluster/runtime/advice/configuration.test.ts': { needs: 'waits', seconds: 5 },
  'tests/cluster/runtime/advice/damaged-batch.test.ts': { needs: 'waits', seconds: 25 },
  'tests/cluster/runtime/advice/embedded.test.ts': { needs: 'waits', seconds: 20 },
  'tests/cluster/runtime/advice/more-static-voters.test.ts': { needs: 'waits', seconds: 30 },
  'tests/cluster/runtime/advice/new-addresses.test.ts': { needs: 'waits', seconds: 35 },
  'tests/cluster/runtime/advice/processes.test.ts': { seconds: 15 },
  'tests/cluster/runtime/advice/second-quorum.test.ts': { seconds: 6 },
  'tests/cluster/runtime/advice/copied-node.test.ts': { needs: 'waits', seconds: 10 },
  'tests/cluster/runtime/client/client-file.test.ts': { run: 'ci' },
  'tests/cluster/runtime/client/group.test.ts': { needs: 'waits', seconds: 10 },
  'tests/cluster/runtime/metrics/failures.test.ts': { needs: 'waits', seconds: 35 },
  'tests/cluster/testkit/cluster/advertised.test.ts': { run: 'ci' },
  'tests/cluster/testkit/cluster/controllers.test.ts': {
    needs: 'waits',
    seconds: 10,
  },
  'tests/cluster/testkit/cluster/elr.test.ts': { seconds: 10 },
  'tests/cluster/testkit/cluster/failures.test.ts': { needs: 'waits', seconds: 15 },
  'tests/cluster/testkit/cluster/idle-memory.test.ts': { seconds: 10 },
  'tests/cluster/testkit/cluster/lifecycle.test.ts': { needs: 'waits', seconds: 30 },
  'tests/cluster/testkit/cluster/many-partitions.test.ts': { seconds: 15 },
  'tests/cluster/testkit/cluster/missing-segment.test.ts': { seconds: 5 },
  'tests/cluster/testkit/cluster/old-formats.test.ts': { needs: 'waits', seconds: 5 },
  'tests/cluster/testkit/cluster/process.test.ts': { seconds: 5 },
  'tests/cluster/testkit/cluster/released-321e4ba.test.ts': { seconds: 5 },
  'tests/cluster/testkit/cluster/released-64f73fd.test.ts': { seconds: 10 },
  'tests/cluster/testkit/cluster/released-bf294933.test.ts': { seconds: 5 },
  'tests/cluster/testkit/cluster/released-dcd8b4bc.test.ts': { seconds: 5 },
  'tests/cluster/testkit/cluster/reset-kept.test.ts': { needs: 'waits', seconds: 25 },
  'tests/cluster/testkit/cluster/reset-model.test.ts': { seconds: 7 },
  'tests/cluster/testkit/cluster/resume.test.ts': { seconds: 6 },
  'tests/cluster/testkit/control-port/control-budgets.test.ts': { seconds: 5 },
  'tests/cluster/testkit/faults/node-faults.test.ts': { needs: 'waits', seconds: 15 },
  'tests/cluster/testkit/in-turn.test.ts': { seconds: 5 },
  'tests/cluster/testkit/security/kept-users.test.ts': { seconds: 6 },
  'tests/cluster/testkit/until/patience.test.ts': { needs: 'waits', seconds: 5 },
  'tests/cluster/transport/links/link.test.ts': { needs: 'waits', seconds: 10 },
  'tests/cluster/runtime/node/wrong-clocks.test.ts': { needs: 'waits', seconds: 15 },
  'tests/cluster/runtime/node/older-releases.test.ts': { needs: 'waits', seconds: 10 },
  'tests/cluster/runtime/node/min-isr.test.ts': { needs: 'waits', seconds: 5 },
  'tests/cluster/transport/links/nats-access.test.ts': { needs: 'waits', seconds: 15 },
  'tests/cluster/transport/links/nats-creds.test.ts': { run: 'ci' },
  'tests/cluster/transport/links/nats-private.test.ts': { run: 'ci' },
  'tests/cluster/transport/links/nats-public.test.ts': { needs: 'waits', seconds: 10 },
  'tests/cluster/transport/links/nats-routes.test.ts': { needs: 'waits', seconds: 20 },
  'tests/cluster/transport/links/nats-senders.test.ts': { run: 'ci' },
  'tests/cluster/transport/links/nats-tls.test.ts': { seconds: 5 },
  'tests/cluster/transport/links/pooled-responses.test.ts': { run: 'ci' },
  'tests/unit/actors/broker/long-metadata.test.ts': { seconds: 10 },
  'tests/unit/actors/connection/frames.test.ts': { run: 'ci', seconds: 4 },
  'tests/unit/actors/coordinators/group/large-groups.test.ts': { seconds: 5 },
  'tests/unit/actors/coordinators/group/offsets.test.ts': { run: 'ci', seconds: 3 },
  'tests/unit/actors/quorum/random.test.ts': { seconds: 5 },
  'tests/unit/actors/quorum/real-disk.test.ts': { needs: 'waits', seconds: 5 },
  'tests/unit/actors/replica/best-log/': {
    isPooled: false,
    needs: 'spare',
    seconds: 40,
  },
  'tests/unit/runtime/storage/cleaner-interrupted.test.ts': { seconds: 10 },
  'tests/unit/runtime/storage/cleaner-model.test.ts': { seconds: 10 },
  'tests/unit/runtime/storage/dump.test.ts': { seconds: 5 },
  'tests/unit/runtime/storage/folder-lock.test.ts': { needs: 'waits', seconds: 5 },
  'tests/unit/runtime/storage/format/kafka-reads.test.ts': { run: 'ci' },
  'tests/unit/runtime/storage/log-model.test.ts': { seconds: 5 },
  'tests/unit/runtime/storage/power-cuts.test.ts': { seconds: 5 },
  'tests/unit/runtime/storage/recovery.test.ts': { seconds: 10 },
  'tests/unit/runtime/storage/stale-reads.test.ts': { seconds: 5 },
  'tests/unit/runtime/storage/timestamps.test.ts': { seconds: 9 },
  'tests/unit/runtime/storage/transactions.test.ts': { seconds: 6 },
  'tests/unit/transport/links/nats-silence.test.ts': { needs: 'waits', seconds: 10 },
  'tests/unit/transport/protocol/decoders.test.ts': { seconds: 5 },
  'tests/unit/transport/protocol/specs.test.ts': { run: 'ci' },

  // These take five seconds or more beside other suites.
  'tests/cluster/cli/container/hosts.test.ts': { run: 'ci' },
  'tests/cluster/cli/run-on-windows.test.ts': { run: 'ci' },
  'tests/cluster/console/many-partitions.test.ts': { run: 'ci' },
  'tests/cluster/registry/access.test.ts': { run: 'ci' },
  'tests/cluster/registry/stored.test.ts': { run: 'ci' },
  'tests/cluster/runtime/advice/damaged-replica.test.ts': { run: 'ci' },
  'tests/cluster/runtime/advice/lost-log.test.ts': { run: 'ci' },
  'tests/cluster/runtime/advice/lost-partition.test.ts': { run: 'ci' },
  'tests/cluster/runtime/advice/oldest-segments.test.ts': { run: 'ci' },
  'tests/cluster/testkit/cluster/live-groups.test.ts': { run: 'ci' },
  'tests/cluster/testkit/cluster/live-producers.test.ts': { run: 'ci' },
  'tests/cluster/testkit/faults/table.test.ts': { run: 'ci' },
  'tests/unit/actors/connection/budget.test.ts': { run: 'ci' },
  'tests/unit/actors/coordinators/group/transactional-offsets.test.ts': { run: 'ci' },
  'tests/unit/actors/coordinators/share-state/coordinator.test.ts': { run: 'ci' },
  'tests/unit/runtime/storage/producers.test.ts': { run: 'ci' },

  // It repeats check/anomalies.test.ts on real clusters.
  'tests/soak/bugs.test.ts': {
    run: 'all',
    needs: 'alone',
    seconds: 540,
    isPooled: false,
    usesNpm: true,
  },

  'tests/real/': { seconds: 20, isPooled: false },
  // It repeats bench.test.ts with further workloads.
  'tests/real/bench-rows.test.ts': { run: 'all', seconds: 90 },
  // It repeats scenarios of the simulation beside a real Kafka.
  'tests/real/damaged-logs.test.ts': { run: 'all', seconds: 90 },
  // It repeats check.test.ts with frameworks and whole searches.
  // It starts Spring Boot for each run of a whole search. Beside other suites, that can reach the hang limit.
  'tests/real/check-frameworks.test.ts': { run: 'all', needs: 'alone', seconds: 270 },
  // It repeats the tests of the test kit with each kind of client.
  'tests/real/controls/table.test.ts': { run: 'all', seconds: 280 },
  // It repeats python.test.ts with the installed wheel.
  'tests/real/wheel.test.ts': { run: 'all', seconds: 150 },
  // It repeats the recipes of package.test.ts, and interrupts them.
  'tests/real/runner-ends.test.ts': { run: 'all', seconds: 40 },
  'tests/cluster/cli/stop-at-eof.test.ts': { seconds: 6 },
  // It builds two more packages. The simulation covers the same rule in every run.
  'tests/real/rolling-upgrade.test.ts': { run: 'all', seconds: 130, usesNpm: true },
  'tests/real/check-examples.test.ts': { needs: 'waits', seconds: 70 },
  'tests/real/bench.test.ts': { seconds: 50 },
  'tests/real/zookeeper-conformance.test.ts': { seconds: 5 },
  'tests/real/check.test.ts': { needs: 'waits', seconds: 80 },
  'tests/real/budgets.test.ts': { seconds: 80 },
  'tests/real/console/playground.test.ts': { seconds: 40 },
  'tests/real/cut-off-guess.test.ts': { needs: 'waits', seconds: 40 },
  'tests/real/cut-off.test.ts': { needs: 'waits', seconds: 35 },
  'tests/real/controller-commands.test.ts': { needs: 'waits' },
  'tests/real/client-matrix-go.test.ts': { needs: 'waits', seconds: 50 },
  'tests/real/client-matrix-java.test.ts': { seconds: 40 },
  'tests/real/client-matrix-node.test.ts': { needs: 'waits', seconds: 50 },
  'tests/real/client-matrix-python.test.ts': { needs: 'waits', seconds: 40 },
  'tests/real/client-matrix-streams.test.ts': { seconds: 60 },
  'tests/real/consumer-groups.test.ts': { needs: 'waits', seconds: 35 },
  'tests/real/differential.test.ts': { seconds: 105 },
  'tests/real/embedded.test.ts': { needs: 'alone', seconds: 50 },
  'tests/real/foreman-kills.test.ts': { needs: 'alone', seconds: 65 },
  'tests/real/foreman.test.ts': { needs: 'waits', seconds: 70 },
  'tests/real/hostile.test.ts': { needs: 'alone', seconds: 15 },
  'tests/real/kafka-tests.test.ts': { seconds: 50 },
  'tests/real/kafka-scripts.test.ts': { needs: 'waits', seconds: 25 },
  'tests/real/kill-layouts.test.ts': { needs: 'alone', seconds: 35 },
  'tests/real/kill-outages.test.ts': { needs: 'alone', seconds: 45 },
  'tests/real/voters.test.ts': { needs: 'waits', seconds: 25 },
  'tests/real/kill.test.ts': { needs: 'alone', seconds: 45 },
  'tests/real/logins.test.ts': { seconds: 40 },
  'tests/real/over-tcp.test.ts': { needs: 'waits', seconds: 20 },
  'tests/real/mixed-older.test.ts': { seconds: 70 },
  'tests/real/zookeeper-records.test.ts': { seconds: 15 },
  // Its load runs all the time, so it costs much more if other suites slow it down.
  'tests/real/mixed.test.ts': { needs: 'alone', seconds: 130 },
  'tests/real/package.test.ts': { seconds: 260, usesNpm: true },
  'tests/real/platforms.test.ts': { seconds: 80, usesNpm: true },
  'tests/real/alerts.test.ts': { needs: 'waits', seconds: 60 },
  'tests/real/prometheus.test.ts': { needs: 'waits', seconds: 25 },
  'tests/real/latency.test.ts': { run: 'all', needs: 'alone', seconds: 70 },
  'tests/real/quotas.test.ts': { needs: 'waits', seconds: 20 },
  'tests/real/releases.test.ts': { needs: 'waits', seconds: 35 },
  // These two repeat runbooks.test.ts and site/own-nats.test.ts with a build of 0.7, and with nsc.
  'tests/real/site/bad-days.test.ts': { run: 'all', seconds: 300, usesNpm: true },
  'tests/real/site/operator-mode.test.ts': { run: 'all', needs: 'waits', seconds: 50 },
  // It repeats mirror-maker.test.ts with a real Kafka, TLS and the way back.
  'tests/real/site/from-kafka.test.ts': { run: 'all', seconds: 190 },
  'tests/real/site/sizing.test.ts': { run: 'all', seconds: 30 },
  'tests/real/site/own-nats.test.ts': { seconds: 90 },
  'tests/real/site/upgrade.test.ts': { run: 'all', seconds: 70, usesNpm: true },
  'tests/real/runbooks.test.ts': { needs: 'waits', seconds: 50 },
  'tests/real/java.test.ts': { seconds: 25 },
  'tests/real/schema-avro-java.test.ts': { seconds: 5 },
  'tests/real/copy.test.ts': { seconds: 15 },
  'tests/real/schema-clients.test.ts': { seconds: 10 },
  'tests/real/schema-registry-nodes.test.ts': { needs: 'waits', seconds: 15 },
  'tests/real/stalls.test.ts': { seconds: 80 },
  'tests/real/tools.test.ts': { seconds: 65 },
  'tests/real/transfers.test.ts': { needs: 'alone', seconds: 35 },
  'tests/real/zookeeper.test.ts': { needs: 'alone', seconds: 90 },
}

/** @param file a path from the root of the repository */
export function traitsOf(file: string): Traits {
  const matching = Object.entries(traitsByPath).filter(([start]) => file.startsWith(start))
  matching.sort(([a], [b]) => a.length - b.length)
  const traits = Object.assign({}, usual, ...matching.map(([, each]) => each))
  return { run: traits.seconds < LONG_SECONDS ? 'short' : 'ci', ...traits }
}
