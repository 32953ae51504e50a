/**
 * `--inspect`: shows running actors in the Stately inspector, in a browser on this machine.
 *
 * The first process on the machine opens the relay; others join it. `@statelyai/inspect` is
 * loaded here only, and need not be installed.
 */
import { connect } from 'node:net'
import { performance } from 'node:perf_hooks'
import type { StatelyInspectionEvent } from '@statelyai/inspect'
import type { InspectionEvent } from 'xstate'
import { UserError } from '../../system/user-error.ts'
import { createSampler } from './sampler.ts'

const limits = { actorsMax: 100, quietEventsPerSecond: 20 }
const ANNOUNCE_EVERY_MS = 10_000

function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1')
    socket.once('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', () => resolve(false))
  })
}

async function load() {
  try {
    const [{ createWebSocketInspector }, { createInspectorServer }] = await Promise.all([
      import('@statelyai/inspect'),
      import('@statelyai/inspect/server'),
    ])
    return { createWebSocketInspector, createInspectorServer }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw error
    throw new UserError('--inspect needs a package; run: npm install @statelyai/inspect')
  }
}

/**
 * The relay would listen on all interfaces and has no option for that. It passes its port to
 * `listen`, which also accepts an address. Everywhere else it only prints the port.
 */
const onThisMachine = (port: number): number =>
  ({ port, host: '127.0.0.1', toString: () => String(port) }) as unknown as number

/** XState numbers its sessions in each process, but several processes share one relay. */
function ofProcess(label: string) {
  const own = (id: string | undefined) => (id === undefined ? undefined : `${label}${id}`)
  return (event: StatelyInspectionEvent): StatelyInspectionEvent => {
    const sessionId = `${label}${event.sessionId}`
    if (event.type === '@xstate.actor') {
      const { name, parentId } = event
      const rootId = own(event.rootId)
      return { ...event, sessionId, rootId, name: `${label}${name}`, parentId: own(parentId) }
    }
    const rootId = `${label}${event.rootId}`
    if (event.type === '@xstate.event') {
      return { ...event, sessionId, rootId, sourceId: own(event.sourceId) }
    }
    return { ...event, sessionId, rootId }
  }
}

/**
 * @param label distinguishes this process's actors from those of others, such as `node-2/`
 * @returns the value for `inspect` of `createActor`
 */
export async function inspector(
  label = '',
  port = 8080,
): Promise<(event: InspectionEvent) => void> {
  const { createWebSocketInspector, createInspectorServer } = await load()
  if (!(await isListening(port))) {
    createInspectorServer({ port: onThisMachine(port), autoOpen: process.stdout.isTTY })
  }
  console.error(`inspector  http://localhost:${port}`)
  const stately = createWebSocketInspector({
    url: `ws://127.0.0.1:${port}`,
    serialize: ofProcess(label),
  })
  const { inspect, announce } = createSampler(
    limits,
    (event) => stately.inspect.next?.(event),
    () => performance.now(),
  )
  setInterval(announce, ANNOUNCE_EVERY_MS).unref()
  return inspect
}
