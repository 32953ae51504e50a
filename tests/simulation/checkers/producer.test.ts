/** S7 must know which batches of a former leader a producer snapshot has. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { withoutAhead } from './producer.ts'

const batch = (base: number, count: number, sequence = 0) => ({
  base,
  last: base + count - 1,
  sequence,
  epoch: 0,
})

test("a coordinator's longer batch is expected only among the last five", () => {
  const before = [0, 3, 6, 9, 12].map((base) => batch(base, 3))
  assert.equal(withoutAhead(before, batch(15, 2)), before.slice(1))
  assert.equal(withoutAhead(before, batch(15, 3)), before)
})

test("a client's batches are expected whatever their length", () => {
  const before = [0, 3, 6, 9, 12].map((base) => batch(base, 3, base))
  assert.equal(withoutAhead(before, batch(15, 2, 15)), before)
})

test.run()
