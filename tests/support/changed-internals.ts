/** Lets this process look like one with a future Node or nats.js, whose private parts have changed. */
import { createRequire, register, syncBuiltinESMExports } from 'node:module'
import net from 'node:net'

/** @returns a function that undoes the change */
export function changeSocketOption(handle: 'ignored' | 'refused'): () => void {
  const { Socket } = net
  net.Socket = class extends Socket {
    constructor({
      handle: given,
      ...options
    }: net.SocketConstructorOpts & { handle?: object } = {}) {
      if (given !== undefined && handle === 'refused') throw new TypeError('unknown option')
      super(options)
    }
  }
  syncBuiltinESMExports()
  return () => {
    net.Socket = Socket
    syncBuiltinESMExports()
  }
}

/** Only the main file of nats.js can be imported, and its connections have only public methods. */
export function hideNatsInternals(): void {
  const hooks = `export function resolve(name, context, next) {
    if (name.startsWith('nats/')) throw new Error('nats does not export ' + name)
    return next(name, context)
  }`
  register(`data:text/javascript,${encodeURIComponent(hooks)}`)
  const { NatsConnectionImpl } = createRequire(import.meta.url)('nats/lib/nats-base-client/nats.js')
  const { connect } = NatsConnectionImpl
  NatsConnectionImpl.connect = async (options: object) => {
    const connection = await connect(options)
    const methods = [
      'publish',
      'subscribe',
      'flush',
      'status',
      'drain',
      'close',
      'closed',
      'isClosed',
    ]
    const bound = methods.map((name) => [name, connection[name].bind(connection)])
    return { info: connection.info, ...Object.fromEntries(bound) }
  }
}
