/**
 * A power cut may keep an unsynced batch of the metadata log, and lose the one before it. The file then looks as
 * if the disk had lost a synced batch, so the voter is suspect (S2). If the quorum needs that voter, an operator
 * follows the advice in its log. The checkers still require all committed records.
 */
import { RECOVERY_POINTS } from '../../../runtime/storage/files/checkpoints.ts'
import type { Checker } from '../checkers/checker.ts'
import { METADATA } from '../checkers/quorum.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import type { Scheduler } from '../world/scheduler.ts'

type Ports = { cluster: SimCluster; checker: Checker; scheduler: Scheduler }

const LOOK_MS = 1_000

/** Call it just before the power cut. */
export function expectReorderedWrites({ cluster, checker, scheduler }: Ports, node: SimNode): void {
  const { logs } = checker
  const [before, last] = logs.view(node.id, METADATA)?.entries.slice(-2) ?? []
  if (!node.isController || before === undefined || before.file !== last?.file) return
  if (logs.isDurable(node.id, before)) return
  scheduler.after(LOOK_MS, function look() {
    const quorum = node.running && node.parts?.quorum
    if (quorum?.rpc.replica.log.isSuspect() === false) return
    const isNeeded = quorum !== undefined && quorum.voters().length <= 2
    if (!isNeeded) return void scheduler.after(LOOK_MS, look)
    cluster.kill(node)
    node.disk.wipe(`${node.directory}/${METADATA}/${RECOVERY_POINTS}`)
    cluster.start(node)
  })
}
