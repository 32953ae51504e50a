/** Brokers with an authorizer never run beside a controller that lets every user delete topics. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { STANDARD_AUTHORIZER } from '../../../runtime/config/authorizer.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { hasNatsServer, natsServer } from '../../support/launch/nats.ts'
import { type Properties, ready, writeNodeFile } from '../../support/launch/nodes.ts'
import { runSamsa, samsaNodes } from '../../support/launch/samsa.ts'
import { freePorts, loopback } from '../../support/ports.ts'
import { endOf, endScenario, hasExited, type Program } from '../../support/processes.ts'

const test = suite('authorizers of brokers and controllers')
test.after.each(endScenario)

const withAcls = ['authorizer.class.name', 'super.users'].flatMap((name, at) => [
  '--override',
  `${name}=${[STANDARD_AUTHORIZER, 'User:ANONYMOUS'][at]}`,
])

const allowingEveryone = ['--override', 'allow.everyone.if.no.acl.found=true']

/** Node 1 is the only controller, and node 2 is a broker. */
async function twoNodes(link: Properties, { isCombined = false } = {}) {
  const dir = temporaryFolder()
  const [controller, broker, ofCombined] = (await freePorts(3)).map(loopback)
  const config = { ...link, 'controller.quorum.voters': `1@${controller}` }
  const files = [
    writeNodeFile(dir, 1, { controller, broker: isCombined && ofCombined }, config),
    writeNodeFile(dir, 2, { broker }, config),
  ]
  await samsaNodes.format(files)
  return {
    start: (id: number, flags: string[] = []) => samsaNodes.start(files[id - 1]!, flags),
    createTopic: (name: string) => runSamsa(['topics', 'create', name, '-b', broker!]),
  }
}

async function assertRefuses(node: Program, why: RegExp): Promise<void> {
  assert.is(await endOf(node), 1)
  assert.match(node.errors.join('\n'), why)
}

async function turnAclsOnAndOff(link: Properties): Promise<void> {
  const { start, createTopic } = await twoNodes(link)
  let controller = start(1)
  const early = start(2, withAcls)
  await assertRefuses(early, /controller 1 has none.*set it on the controllers first/)
  assert.equal(early.lines, [], 'it was never ready')

  await controller.stop()
  controller = start(1, withAcls)
  let broker = start(2, withAcls)
  await ready([controller, broker])
  await createTopic('with-acls')

  await controller.stop()
  await assertRefuses(start(1), /this controller has none.*remove it from the brokers first/)
  assert.not(hasExited(broker))

  // The metadata still has the broker's registration, which must not count.
  await broker.kill()
  controller = start(1)
  broker = start(2)
  await ready([controller, broker])
  await createTopic('without-acls')
}

test('over TCP, the node that comes later does not start', () =>
  turnAclsOnAndOff({ 'inter.node.link': 'tcp' }))

if (hasNatsServer()) {
  test('over NATS, the node that comes later does not start', async () => {
    await using nats = await natsServer()
    await turnAclsOnAndOff({ 'nats.servers': nats.url })
  })
}

test('combined nodes get their authorizers one after another', async () => {
  const { start, createTopic } = await twoNodes({ 'inter.node.link': 'tcp' }, { isCombined: true })
  const combined = start(1)
  await ready([combined])
  await assertRefuses(start(2, withAcls), /set allow.everyone.if.no.acl.found=true until/)
  const broker = start(2, [...withAcls, ...allowingEveryone])
  await ready([broker])
  assert.match(broker.errors.join(), 'set authorizer.class.name on all nodes')
  await createTopic('meanwhile')
})

test('a combined node without an authorizer does not join brokers that deny by default', async () => {
  const { start } = await twoNodes({ 'inter.node.link': 'tcp' }, { isCombined: true })
  const combined = start(1, withAcls)
  await ready([combined, start(2, withAcls)])
  await combined.stop()
  await assertRefuses(start(1), /this controller has none.*allow.everyone.if.no.acl.found=true/)
})

test('a controller allows by default only for a broker that does, too', async () => {
  const { start, createTopic } = await twoNodes({ 'inter.node.link': 'tcp' })
  const withoutSuperUsers = withAcls.slice(0, 2)
  const lenient = start(2, [...withoutSuperUsers, ...allowingEveryone])
  await ready([start(1, [...withoutSuperUsers, ...allowingEveryone]), lenient])
  await createTopic('allowed')
  await lenient.stop()
  await ready([start(2, withoutSuperUsers)])
  assert.match(await createTopic('denied').then(String, String), /authorization failed/i)
})

test.run()
