/** A new disk that is formatted with --standalone begins a quorum of its own, with the cluster's id. */
import { rmSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { until } from '../../../support/hang.ts'
import { ready } from '../../../support/launch/nodes.ts'
import { killAll } from '../../../support/processes.ts'
import { realSuite } from '../../../support/real-suite.ts'
import { nodeFiles } from './quorum-files.ts'

const test = realSuite('a second quorum')

test('the node names the cause when the real leader reaches it, and joins by the advice', async () => {
  const files = await nodeFiles()
  files.write([1, 2, 3], files.servers([1, 2, 3]))
  await files.format([1, 2, 3])
  const nodes = [1, 2, 3].map(files.start)
  await ready(nodes)
  await nodes[2]!.stop()
  await files.order(1)

  rmSync(files.data(3), { recursive: true })
  await files.format([3], '--standalone')
  const alone = files.start(3)
  const advice = /another node leads.*--standalone.*--no-initial-controllers/
  await until(() => alone.errors.some((line) => advice.test(line)))
  await killAll([alone])

  rmSync(files.data(3), { recursive: true })
  await files.format([3], '--no-initial-controllers')
  await ready([files.start(3)])
  assert.equal(await files.orders(3), ['acknowledged'])
})

test.run()
