import { asForeignBroker } from './foreign-broker.ts'
import type { Harness } from './harness.ts'
import { restarts } from './restart-setup.ts'

/**
 * For the replicas [3, 2, 1]. Broker 1 commits a fifth record of epoch 0, and is left alone. Broker 2
 * has an uncommitted record of a later epoch at that offset.
 */
export async function leaveLaterEpoch(harness: Harness) {
  const { cluster } = harness
  const { until, write } = restarts(harness)
  for (const value of ['a', 'b', 'c', 'd']) {
    await write(value)
    await harness.pass(200)
  }
  harness.intercept(({ what, from, to }) => what === 'Fetch answer' && [from, to].includes(2))
  const sent = harness.send(['sent three times'])
  await until('broker 1 has the record', () => harness.entries(cluster.node(1)).length === 5)
  cluster.kill(cluster.node(3))
  await until('broker 2 has it in its epoch', () => harness.entries(cluster.node(2)).length === 5)
  cluster.kill(cluster.node(2))
  const { acked } = await harness.within(20_000, 'broker 1 answers', sent)
  harness.require(acked, 'the record is committed')
  harness.intercept(() => false)
}

/** Broker 1 then stops, and loses its directory. */
export async function loseFolderBesideLaterEpoch(harness: Harness) {
  const { stop, remove } = restarts(harness)
  await leaveLaterEpoch(harness)
  await stop(1)
  remove(harness.cluster.node(1), /^first-0$|cleanshutdown/)
}

/** Starts brokers 2 and 3. Broker `foreign` seems to run Kafka, from which no log can be copied. */
export async function startOthersWithForeignBroker(harness: Harness, foreign: number) {
  const { start, until } = restarts(harness)
  harness.intercept(({ what, from, bytes, alter }) => {
    if (from === foreign && what === 'BrokerRegistration') alter(asForeignBroker(bytes))
    return false
  })
  start(2, 3)
  await until('the others run', () => [2, 3].map(harness.cluster.node).every(harness.isUnfenced))
}

/** The operator stops broker 2 and runs `samsa elect`, as the advice says. */
export async function electEarlierEpoch(harness: Harness) {
  const { stop, start, requireElects, untilWhole } = restarts(harness)
  await stop(2)
  await requireElects(3)
  start(2)
  await untilWhole()
  const { epoch } = harness.entries(harness.cluster.node(1))[4] ?? {}
  harness.require(epoch === 0, 'S22: the committed record is back')
}
