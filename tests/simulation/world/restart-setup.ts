/** Steps for scenarios in which the files of broker 1 change while it is stopped. */
import { DeleteRecords } from '../../../transport/schemas/21-delete-records.ts'
import { METADATA } from '../checkers/quorum.ts'
import type { SimNode } from './cluster.ts'
import { type Harness, quietScript } from './harness.ts'

/** Three replicas, whose records are deleted after five seconds. */
export function shortRetentionScript(seed: number) {
  const config = { 'log.retention.check.interval.ms': '1000' }
  const script = quietScript(seed, { controllers: 1, replicas: [1, 2, 3], config })
  script.workload.topics[0]!.configs = { 'retention.ms': '5000' }
  return script
}

export function restarts(harness: Harness) {
  const { cluster, checker } = harness
  const until = (words: string, holds: () => boolean) =>
    harness.until('scenario', words, 30_000, holds)
  const untilOff = (nodes: readonly SimNode[]) =>
    until('the nodes have stopped', () => nodes.every(({ end }) => end === undefined))

  async function stop(...ids: number[]) {
    for (const node of ids.map(cluster.node)) {
      cluster.stop(node)
      await untilOff([node])
    }
  }

  return {
    until,
    stop,
    untilWhole: () =>
      until('all replicas are in the ISR', () => {
        const { isr, replicas } = harness.partition()
        return (
          isr.length === replicas.length && isr.every((id) => harness.isUnfenced(cluster.node(id)))
        )
      }),
    async write(...values: string[]) {
      const { acked } = await harness.within(20_000, 'the write ends', harness.send(values))
      harness.require(acked, 'the records are acknowledged')
    },
    async deleteBefore(leader: SimNode, offset: number, name = 'first') {
      checker.partitions.deleting(harness.row(leader, name), offset)
      const topics = [{ name, partitions: [{ partitionIndex: 0, offset }] }]
      const body = { topics, timeoutMs: 3_000 }
      const asked = harness.client('deleter').request(leader.address, DeleteRecords, 2, body)
      return (await harness.within(5_000, 'the deletion ends', asked)).topics[0]!.partitions[0]!
    },
    /** Kills broker 1 with a record that no follower has. The next leader stores it in its own epoch. */
    async killWithUncommitted() {
      const former = cluster.node(1)
      const before = harness.entries(former).length
      harness.intercept(({ what, from }) => what === 'Fetch answer' && from === 1)
      const sent = harness.send(['sent twice'])
      await until('broker 1 has the record', () => harness.entries(former).length > before)
      cluster.kill(former)
      harness.intercept(() => false)
      await harness.within(20_000, 'the next leader answers', sent)
    },
    /** Stops as an embedded cluster does, without a hand-over. */
    stopAll() {
      const nodes = cluster.nodes.filter(({ running }) => running !== undefined)
      for (const { running } of nodes) running!.stopController()
      for (const node of nodes) cluster.stop(node, 0)
      return untilOff(cluster.nodes)
    },
    start(...ids: number[]) {
      for (const id of ids) harness.start(cluster.node(id))
    },
    /** Removes the files and folders with such names from the first log directory, but not the metadata log. */
    remove(node: SimNode, names: RegExp) {
      for (const name of node.disk.names(node.directory)) {
        if (names.test(name) && name !== METADATA) node.disk.wipe(`${node.directory}/${name}`)
      }
      node.isSuspect = true
      checker.lost(node.id)
    },
  }
}
