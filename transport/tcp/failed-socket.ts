/** Sockets that never connect. */
import type { ClientSocket, ClientSocketEvents, Dial } from './dial.ts'

/** A socket that has failed before it connected. */
export function failedSocket(events: ClientSocketEvents, why: Error): ClientSocket {
  void Promise.resolve().then(() => events.closed(why))
  return { write() {}, setBusy() {}, destroy() {} }
}

/** Fails as a connection to a broker that does not run, without trying: another program may have its port. */
export const dialNobody: Dial = (_, events) =>
  failedSocket(
    events,
    Object.assign(new Error('the broker does not run'), { code: 'ECONNREFUSED' }),
  )
