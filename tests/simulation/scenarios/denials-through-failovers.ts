import { must } from '../checkers/violation.ts'
import { withAuthorizer } from '../clients/acls.ts'
import { fetchFrom } from '../clients/single-requests.ts'
import { cutMetadata, quietScript, type Scenario, type Stage } from '../world/harness.ts'

const quiet = quietScript(801, { controllers: 3, config: { ...withAuthorizer, ...cutMetadata } })

export const scenario: Scenario = {
  lesson:
    'KIP-801, A1 to A4: ACLs change while active controllers die. Brokers restart from old ' +
    'snapshots, at first without reaching a controller, and one is stopped in that state. ' +
    'No node may allow a request by ACLs that ' +
    'it has replaced, or that were outdated before it started.',
  script: { ...quiet, workload: { ...quiet.workload, changesAcls: true } },
  async play(stage) {
    const count = () => [...stage.cluster.newestImage()!.acls().all()].length
    for (const node of [1, 2]) {
      const before = count()
      stage.cluster.kill(stage.node(node))
      stage.act({ do: 'kill', node: 'controller', forMs: 2_000 })
      await stage.until('scenario', 'more ACLs are created', 60_000, () => count() > before + 4)
      stage.act({ do: 'isolate', node, forMs: 3_000 })
      stage.start(stage.node(node))
      await stage.pass(2_000)
      if (node === 1) await stopWhileStarting(stage, node)
      await stage.pass(4_000)
    }
  },
}

async function stopWhileStarting(stage: Stage, node: number): Promise<void> {
  const place = { address: stage.node(node).address, topic: 'guarded-0' }
  const asked = fetchFrom(stage.client('early'), place, 0).catch(() => undefined)
  await stage.pass(100)
  stage.act({ do: 'slowSync', node, syncMs: 100, forMs: 500 })
  stage.act({ do: 'stop', node, forMs: 500 })
  const answer = await stage.within(15_000, 'the waiting request ends', asked)
  must(answer === undefined, 'A3', 'a broker that never caught up answers no client')
}
