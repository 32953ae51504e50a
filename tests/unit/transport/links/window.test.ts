/** The window of a sender over NATS, from the credits alone. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createWindow, WINDOW_BYTES_MIN } from '../../../../transport/links/nats/window.ts'

test('it grows beyond one part, although the short end of a message was much faster', () => {
  const window = createWindow(WINDOW_BYTES_MIN)
  const alone = (bytes: number, ms: number) =>
    window.adapt({ bytes, onTheWay: bytes, roundTripMs: ms, gapMs: ms })
  alone(670, 76)
  for (let parts = 0; parts < 3; parts++) alone(WINDOW_BYTES_MIN, 131)
  assert.ok(window.bytes() >= 2 * WINDOW_BYTES_MIN, `${window.bytes()} bytes`)
})

test.run()
