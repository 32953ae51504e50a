/** Each lesson of the tour reaches its result, and the cluster shows what the result says. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LESSONS } from '../../../playground/model/exchange.ts'
import type { View } from '../../../playground/model/view.ts'
import { TOUR_SEED } from '../../../playground/tour/tour.ts'
import { endRuns, playbackOf, playToStop } from './support.ts'

/** The texts of the last records on each node. */
const tails = ({ logs }: View, log: number, length: number) =>
  logs[log]!.replicas.map(({ cells }) =>
    cells
      .slice(-length)
      .map(({ text }) => text)
      .join(' '),
  )

const thrice = (text: string) => [text, text, text]
const roles = ({ logs }: View, log: number) => logs[log]!.replicas.map(({ role }) => role).sort()

const results: Record<(typeof LESSONS)[number], (view: View, text: string) => void> = {
  'The metadata is a log': (view) => assert.equal(tails(view, 0, 2), thrice('Topic Partition')),
  'An election'(view) {
    assert.equal(roles(view, 0), ['follower', 'follower', 'leader'])
    assert.is(new Set(tails(view, 0, 9)).size, 1)
  },
  'A standby controller takes over'(view) {
    assert.ok(tails(view, 0, 7).some((tail) => /LeaderChange.*PartitionChange/.test(tail)))
    for (const log of [1, 2, 3]) assert.equal(roles(view, log), ['dead', 'follower', 'leader'])
  },
  'A fenced broker': (view) => assert.ok(tails(view, 0, 1).includes('BrokerRegistrationChange')),
  'A shrinking ISR'(view, text) {
    assert.ok(view.logs[1]!.replicas.every(({ isInSync }) => isInSync))
    assert.match(text, /lost 0 of \d\d /)
  },
  'A zombie leader': (view) => assert.equal(tails(view, 1, 9), thrice('1.1 2.1')),
  'What acks=1 loses': (_, text) =>
    assert.match(text, /has lost [1-9]\d* of .* has lost 0 of \d\d /),
  'A rebalance'({ clients }) {
    assert.equal(
      clients.flatMap((each) =>
        each.kind === 'consumer' && !each.isCrashed ? [each.partitions] : [],
      ),
      [[0, 1]],
    )
  },
}

for (const [lesson, title] of LESSONS.entries()) {
  test(`the lesson "${title}" ends with its result in sight`, async () => {
    const playback = await playbackOf(TOUR_SEED, { lesson })
    const shown = () => playback.state.guide!.view()
    while (!shown().isOver) {
      const watchedMs = (await playback.proceed()) ? await playToStop(playback) : 0
      // This is the time of the page, which does not depend on the machine.
      assert.ok(watchedMs <= 15_000, `nobody watches ${watchedMs} ms for "${shown().text}"`)
      assert.not.match(shown().text, /undefined|NaN|node 0|run past|\. [A-Z]/)
    }
    const view = await playback.run.view()
    assert.is(view.problem, undefined)
    results[title](view, shown().text)
  })
}

test.after.each(endRuns)

test.run()
