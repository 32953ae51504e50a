/**
 * Connects the kit's own client to the sockets of the brokers. The addresses that brokers advertise are
 * for other clients: behind a port mapping, this process cannot reach them, or reaches another
 * program.
 */
import type { Dial } from '../../client/dial.ts'
import type { Member } from './member.ts'

/** A socket that listens on all interfaces is reached on the loopback address. */
const loopbacks = new Map([
  ['', '127.0.0.1'],
  ['0.0.0.0', '127.0.0.1'],
  ['::', '::1'],
])

export const ownDial =
  (members: readonly Member[], dial: Dial): Dial =>
  ({ host, port }, events) => {
    const advertisers = members.filter((member) => member.address() === `${host}:${port}`)
    // Another program may have taken the port of a broker that does not run.
    const bound = advertisers.find(({ node }) => node.isRunning())?.boundAddress()
    if (bound !== undefined) {
      return dial({ host: loopbacks.get(bound.host) ?? bound.host, port: bound.port }, events)
    }
    const why = Object.assign(new Error('the broker does not run'), { code: 'ECONNREFUSED' })
    void Promise.resolve().then(() => events.closed(why))
    return { write() {}, setBusy() {}, destroy() {} }
  }
