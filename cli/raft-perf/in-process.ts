/** Runs three voters in this process, connected through memory. */

import type { NodeConfig } from '../../runtime/config/types.ts'
import { systemClock } from '../../runtime/system/clock.ts'
import { memoryNetwork } from '../../transport/links/memory/memory.ts'
import type { LoadPlan } from './load.ts'
import type { PerfQuorum } from './quorum.ts'
import { startVoter } from './voter.ts'

export async function startInProcess(
  { nodes, clusterId }: { nodes: NodeConfig[]; clusterId: string },
  plan: LoadPlan,
): Promise<PerfQuorum> {
  const network = memoryNetwork({ clock: systemClock })
  const { promise: failed, resolve: fail } = Promise.withResolvers<Error>()
  const voters = await Promise.all(
    nodes.map((node) =>
      startVoter({
        node,
        plan,
        link: (self, onHandlerError) => network.link({ clusterId, self, onHandlerError }),
        halt: (why) => fail(why instanceof Error ? why : new Error(String(why))),
      }),
    ),
  )
  let began = process.cpuUsage()
  return {
    pids: [process.pid],
    failed,
    async begin() {
      began = process.cpuUsage()
      for (const voter of voters) voter.begin()
    },
    async figures() {
      const figures = voters
        .map((voter) => voter.figures())
        .find((reports) => reports !== undefined)
      const { user, system } = process.cpuUsage(began)
      return figures && { ...figures, cpuSeconds: (user + system) / 1e6 }
    },
    async close() {
      await Promise.all(voters.map((voter) => voter.close()))
    },
  }
}
