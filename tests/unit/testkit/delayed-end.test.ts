/** A delayed connection ends as a real one does. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createGate } from '../../../testkit/ports/gate.ts'
import { clientSockets } from '../../../testkit/ports/sockets.ts'
import type { Accept, Socket } from '../../../transport/tcp/socket.ts'
import { fakeClock } from '../../support/clock.ts'

test('a node learns of the end only after it has handled the request that waits for its turn', async () => {
  const clock = fakeClock()
  let accept!: Accept
  let own!: Socket
  const openListener = (_: unknown, given: Accept) => {
    accept = given
    return {} as never
  }
  const sockets = clientSockets({ openListener, gate: createGate(), clock, chance: () => 0 })
  const seen: string[] = []
  sockets.openListener({} as never, (socket) => {
    own = socket
    return { frame: socket.pause, drained() {}, malformed() {}, closed: () => seen.push('closed') }
  })
  sockets.delay({ ms: 50 } as never)
  const client = accept({ pause() {}, resume() {} } as Socket)
  client.frame(Buffer.alloc(1))
  client.closed()
  await clock.advance(1_000)
  seen.push('handled')
  own.resume()
  await clock.advance(10_000)
  assert.equal(seen, ['handled', 'closed'])
})

test.run()
