/**
 * Nodes on several NATS servers, some of which have no route to each other: where the nodes move,
 * and how fast.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { watchRoutes } from '../../../../transport/links/nats/route-watch.ts'
import { fakeClock } from '../../../support/clock.ts'

const test = suite('nodes on servers without a route')

type World = {
  /** The server of each node. */
  at: number[]
  /** Pairs of servers without a route. */
  broken: [number, number][]
  dead?: number[]
  /** Nodes that know only their current server. */
  tied?: number[]
  /** The nodes have not heard each other yet. */
  isStart?: boolean
  logged?: string[]
  /** The routes break only after this time. */
  breaksAtMs?: number
  /** This node has just restarted, so the others know only its former process. */
  restarted?: number
  forMs?: number
}

const everyRoute: [number, number][] = [
  [0, 1],
  [0, 2],
  [1, 2],
]

/**
 * Simulates half a minute, in which every node sends a request to every other one each 100 ms.
 * @returns the moves in order
 */
async function play(world: World): Promise<string[]> {
  const { at, broken, dead = [], tied = [], isStart, logged, breaksAtMs = 0, restarted } = world
  const clock = fakeClock()
  const moves: string[] = []
  const breaksAt = clock.monotonic() + breaksAtMs
  const names = ['a', 'b', 'c']
  const endpoint = (nodeId: number) => ({ nodeId, incarnationId: `${nodeId}` })
  const isRoute = (one: number, other: number) =>
    clock.monotonic() < breaksAt ||
    !broken.some((pair) => pair.includes(one) && pair.includes(other) && one !== other)
  const reaches = (from: number, node: number) => !dead.includes(node) && isRoute(from, at[node]!)
  const watches = at.map((_, self) => {
    const watch = watchRoutes({
      self: endpoint(self),
      clock,
      servers: {
        names: tied.includes(self) ? [names[at[self]!]!] : names,
        current: () => at[self]!,
        goHome() {},
        goTo(server) {
          moves.push(`${self} to ${names[server]}`)
          at[self] = server
        },
      },
      isUp: () => true,
      connectProbesTo() {},
      canProbeAt: () => true,
      probe: async ({ nodeId, incarnationId }, _, server = at[self]!) =>
        reaches(server, nodeId) && incarnationId !== 'former' ? 'alive' : 'noResponders',
      find: async (nodeId, _, server) => (reaches(server, nodeId) ? endpoint(nodeId) : undefined),
      log: (what) => logged?.push(what),
    })
    for (const nodeId of isStart || self === restarted ? [] : at.keys()) {
      const known = nodeId === restarted ? { nodeId, incarnationId: 'former' } : endpoint(nodeId)
      watch.heard(known, clock.monotonic())
    }
    watch.start()
    return watch
  })
  for (let ms = 0; ms < breaksAtMs + (world.forMs ?? 30_000); ms += 100) {
    for (const [self, watch] of watches.entries()) {
      for (const peer of at.keys()) {
        if (peer === self || dead.includes(self)) continue
        watch.asked(peer)
        if (reaches(at[self]!, peer)) watch.heard(endpoint(peer), clock.monotonic())
      }
    }
    await clock.advance(100)
  }
  for (const watch of watches) watch.stop()
  return moves
}

const everybodyHears = ({ at, broken }: World): boolean =>
  at.every((one) =>
    at.every(
      (other) =>
        one === other || !broken.some((pair) => pair.includes(one) && pair.includes(other)),
    ),
  )

test('a node that is alone moves to the others', async () => {
  assert.equal(await play({ at: [0, 1, 1], broken: [[0, 1]] }), ['0 to b'])
  assert.equal(await play({ at: [1, 0, 1], broken: [[0, 1]] }), ['1 to b'])
})

test('of two groups of equal size, one stays and the other moves to it', async () => {
  assert.equal(await play({ at: [0, 1], broken: [[0, 1]] }), ['1 to a'])
  assert.equal(await play({ at: [1, 0, 0, 1], broken: everyRoute }), ['1 to b', '2 to b'])
})

test('if the group that should move cannot, the other group moves', async () => {
  assert.equal(await play({ at: [0, 1], broken: [[0, 1]], tied: [1] }), ['0 to b'])
})

test('no node moves because of a dead node, or of a broken route that no node needs', async () => {
  assert.equal(await play({ at: [0, 1, 1], broken: [], dead: [0] }), [])
  assert.equal(await play({ at: [0, 0, 2], broken: [[0, 1]] }), [])
})

test('whichever route of three machines breaks, one node moves within seconds', async () => {
  for (const route of everyRoute) {
    const world = { at: [0, 1, 2], broken: [route], forMs: 3_000 }
    assert.equal([(await play(world)).length, everybodyHears(world)], [1, true], `${route}`)
  }
})

test('the search for a node that has long been dead does not delay the next move', async () => {
  const moves = await play({ at: [0, 1, 1, 2], broken: [[0, 1]], dead: [3], breaksAtMs: 70_000 })
  assert.equal(moves, ['0 to b'])
})

test('a node that restarts behind a broken route is found, although it hears a third one', async () => {
  assert.equal(await play({ at: [0, 1, 2], broken: [[0, 2]], restarted: 0 }), ['2 to a'])
})

test('a node that starts at a server without routes finds the others', async () => {
  assert.equal(await play({ at: [0, 1, 1], broken: everyRoute, isStart: true }), ['0 to b'])
})

test('nodes that start together without routes meet at one server', async () => {
  const moves = await play({ at: [0, 1, 2], broken: everyRoute, isStart: true })
  assert.equal(moves, ['1 to a', '2 to a'])
})

test('a node that starts before the others stays', async () => {
  assert.equal(await play({ at: [0, 1, 2], broken: [], dead: [1, 2], isStart: true }), [])
})

test('a node says once why it does not return to its own server', async () => {
  const logged: string[] = []
  await play({ at: [1, 1], broken: [[0, 1]], tied: [1], logged })
  assert.equal(logged, [
    "this node's own NATS server a runs, but does not reach node 1; check its routes",
  ])
})

test('after any routes break, all nodes soon reach each other, with few moves', async () => {
  for (let seed = 0; seed < 3 ** 4 * 8; seed++) {
    const at = [0, 1, 2, 3].map((node) => Math.floor(seed / 3 ** node) % 3)
    const broken = everyRoute.filter((_, index) => (Math.floor(seed / 81) >> index) % 2 === 1)
    const world = { at, broken }
    const before = `${at} ${JSON.stringify(broken)}`
    const moves = await play(world)
    assert.ok(everybodyHears(world), `${before}: ${moves}`)
    assert.ok(moves.length <= 4, `${before}: ${moves}`)
  }
})

test.run()
