/** A node's connection to another broker's listener for clients (L10). It takes the path between the two machines. */
import type { Dial } from '../../../transport/tcp/dial.ts'
import type { SimNetwork } from './network.ts'
import { dialFrom } from './product-client.ts'
import type { Machine } from './scheduler.ts'
import type { SimSockets } from './sockets.ts'

type Path = { from: number; to: number; network: SimNetwork; isOver(): boolean }

export const dialPeer =
  (sockets: SimSockets, machine: Machine, path: Path, onEnd: (end: () => void) => void): Dial =>
  (address, events) => {
    const { from, to, network, isOver } = path
    if (network.isCut(from, to) || network.isCut(to, from))
      return { write() {}, setBusy() {}, destroy() {} }
    const socket = dialFrom(sockets, machine, { isOver })(address, {
      ...events,
      closed: () => events.closed(Object.assign(new Error('refused'), { code: 'ECONNREFUSED' })),
    })
    onEnd(() => socket.destroy())
    return socket
  }
