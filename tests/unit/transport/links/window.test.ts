/** The window of a sender over NATS, from the credits alone. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createPath } from '../../../../transport/links/nats/path.ts'
import { createWindow, WINDOW_BYTES_MIN } from '../../../../transport/links/nats/window.ts'

test('it grows beyond one part, although the short end of a message was much faster', () => {
  const window = createWindow(WINDOW_BYTES_MIN)
  const alone = (bytes: number, ms: number) =>
    window.adapt({ bytes, onTheWay: bytes, roundTripMs: ms, gapMs: ms })
  alone(670, 76)
  for (let parts = 0; parts < 3; parts++) alone(WINDOW_BYTES_MIN, 131)
  assert.ok(window.bytes() >= 2 * WINDOW_BYTES_MIN, `${window.bytes()} bytes`)
})

/** The window after one round trip that follows a rest. Before it, the link was fast, and 80 ms long. */
function windowAfterRest(bytesPerMs: number): number {
  let nowMs = 0
  const path = createPath(() => nowMs)
  for (let round = 0; round < 12; round++) {
    const bytes = path.windowBytes()
    path.arrived({ bytes, onTheWay: bytes, roundTripMs: 80, gapMs: 0 })
  }
  nowMs += 11_000
  for (const _message of [1, 2]) path.restartIfIdle()
  assert.is(path.windowBytes(), 8_192)
  for (const onTheWay of [4_096, 8_192])
    path.arrived({
      bytes: 4_096,
      onTheWay,
      roundTripMs: 80 + onTheWay / bytesPerMs,
      gapMs: 4_096 / bytesPerMs,
    })
  return path.windowBytes()
}

test('after a rest, one round trip over the same link makes room for a large write', () => {
  assert.ok(windowAfterRest(125_000) > 1_000_000)
})

test('if the link has become thin during the rest, the window holds about 150 ms of it', () => {
  for (const bytesPerMs of [250, 2_500]) assert.ok(windowAfterRest(bytesPerMs) < 170 * bytesPerMs)
})

test.run()
