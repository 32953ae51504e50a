/** A link is text from a stranger. It gives a script of known actions, or one clear sentence. */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ACTIONS_MAX, type PlayScript } from '../../../playground/model/actions.ts'
import { InvalidLinkError, scriptIn, scriptText } from '../../../playground/model/link.ts'

const script: PlayScript = {
  seed: 7,
  actions: [
    { atMs: 900, action: { do: 'producer', client: 1, topic: 'orders', rate: 20, mode: '1' } },
    { atMs: 1_200, action: { do: 'kill', node: 2 } },
  ],
  end: { atMs: 9_000, checksum: 41_387 },
}
const link = '7_900.producer.1.orders.20.1_1200.kill.2_9000.end.41387'

test('a link holds the seed, the actions and the end', () => {
  assert.is(scriptText(script), link)
  assert.equal(scriptIn(link), script)
})

test('a damaged link is rejected, and the sentence names the damaged part', () => {
  const rejected = (text: string, why: RegExp) => assert.throws(() => scriptIn(text), why, text)
  rejected('', /needs a number/)
  rejected('7_900.kill.4_901.end.1', /“900.kill.4” has a wrong or missing value/)
  rejected('7_900.constructor_901.end.1', /is no action/)
  rejected('7_900.topic.<img>.1.1_901.end.1', /wrong or missing value/)
  rejected('7_900.kill.1_800.kill.2_901.end.1', /out of order/)
  rejected('7_99999999.end.1', /up to 3600000/)
  rejected('7_900.kill.1', /is not its end/)
  rejected(`7${'_900.kill.1'.repeat(100_000)}`, new RegExp(`follows ${ACTIONS_MAX} other`))
})

test('any change of a link gives a rejection or a script that is the link itself', async () => {
  const edit = fc.tuple(fc.nat(link.length), fc.nat(3), fc.string({ maxLength: 3 }))
  await fc.assert(
    fc.property(edit, ([at, cut, text]) => {
      try {
        const read = scriptIn(link.slice(0, at) + text + link.slice(at + cut))
        assert.equal(scriptIn(scriptText(read)), read)
      } catch (why) {
        if (!(why instanceof InvalidLinkError)) throw why
      }
    }),
    { seed: 1, numRuns: 500 },
  )
})

test.run()
