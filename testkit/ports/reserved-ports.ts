/**
 * A node starts again on the port that the operating system has once chosen for it. While the node is down, the
 * system could give that port to another program, such as a test that runs in parallel. So it stays reserved.
 */
import type { World } from '../../runtime/node/world.ts'
import type { Address } from '../../transport/tcp/socket.ts'

/** @param closed - settles when the cluster is closed */
export function reservingPorts(world: World, closed: Promise<void>): World['openListener'] {
  return (options, accept) => {
    const listener = world.openListener(options, accept)
    if (options.port !== 0) return listener
    let unreserved: Address | undefined

    function reserve(): void {
      const reserved = unreserved && world.reservePort?.(unreserved)
      unreserved = undefined
      if (reserved) closed.then(() => reserved.close())
    }

    return {
      ...listener,
      async listen() {
        unreserved = await listener.listen()
        return unreserved
      },
      stopAccepting() {
        listener.stopAccepting()
        reserve()
      },
      close() {
        const closing = listener.close()
        reserve()
        return closing
      },
    }
  }
}
