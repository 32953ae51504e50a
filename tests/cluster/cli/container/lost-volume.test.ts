/** Three containers with static voters, as in the Kubernetes and Compose examples, lose one volume (R23). */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import { temporaryFolder } from '../../../support/folders.ts'
import { untilIs } from '../../../support/hang.ts'
import { runSamsa, startSamsa } from '../../../support/launch/samsa.ts'
import { freePorts, loopback } from '../../../support/ports.ts'
import { endScenario } from '../../../support/processes.ts'

const test = suite('a lost volume')
test.after.each(endScenario)

test('a node with a new volume does not elect an outdated node, so no topic is lost', async () => {
  const dir = temporaryFolder()
  const addresses = (await freePorts(6)).map(loopback)
  const container = (id: number) =>
    startSamsa(['start', '--from-env', '--no-console'], {
      env: {
        KAFKA_NODE_ID: String(id),
        KAFKA_PROCESS_ROLES: 'broker,controller',
        KAFKA_CONTROLLER_QUORUM_VOTERS: [1, 2, 3].map((at) => `${at}@${addresses[at + 2]}`).join(),
        KAFKA_LISTENERS: `PLAINTEXT://${addresses[id - 1]},CONTROLLER://${addresses[id + 2]}`,
        KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
        KAFKA_DEFAULT_REPLICATION_FACTOR: '3',
        KAFKA_MIN_INSYNC_REPLICAS: '2',
        KAFKA_LOG_DIRS: join(dir, `volume-${id}`),
      },
    })
  const samsa = (...args: string[]) => runSamsa([...args, '-b', addresses[0]!])

  const [one, two] = [container(1), container(2)]
  await Promise.all([one.line(/^ready/), two.line(/^ready/)])
  const three = container(3)
  await three.line(/^ready/)
  await three.stop()
  await samsa('health', '--wait')
  await samsa('topics', 'create', 'orders')
  await samsa('produce', 'orders', 'a', 'b', 'c', '--acks', 'all')
  await Promise.all([one.kill(), two.kill()])
  rmSync(join(dir, 'volume-2'), { recursive: true })

  const [empty, outdated] = [container(2), container(3)]
  const warning = /"waitsFor":\[1\].*has a new disk/
  await untilIs('the warning', true, () => empty.errors.some((line) => warning.test(line)))
  await Promise.all([container(1), empty, outdated].map((node) => node.line(/^ready/)))
  // If the lost volume had the last in-sync replica, the partition waits for the operator.
  await untilIs('the records', 'a,b,c', async () => {
    const read = await samsa('consume', 'orders').catch(() => undefined)
    if (read === undefined) await samsa('elect', 'orders', '--execute')
    return read?.join()
  })
})

test.run()
