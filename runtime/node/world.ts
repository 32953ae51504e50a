/** All that a node needs from outside: time, files, randomness, sockets. A simulation replaces it. */
import type { Clock } from '../../actors/ports/clock.ts'
import type { Random } from '../../actors/ports/random.ts'
import { type Dial, dialTcp } from '../../transport/tcp/dial.ts'
import { type ListenerOptions, tcpListener } from '../../transport/tcp/listener.ts'
import { reservePort } from '../../transport/tcp/reserve-port.ts'
import type { Accept, Listener } from '../../transport/tcp/socket.ts'
import { systemValidationThreads } from '../storage/validation/system-threads.ts'
import type { ValidationThreads } from '../storage/validation/validation-job.ts'
import { backgroundClock, systemClock } from '../system/clock.ts'
import type { Disk } from '../system/disk/disk.ts'
import { nodeDisk } from '../system/disk/node-disk.ts'
import { prefersIpv4Stack } from '../system/ipv4-only.ts'
import { openFilesMax } from '../system/open-files-max.ts'
import { resolveHost } from '../system/own-name.ts'
import { systemRandom } from '../system/random.ts'
import { fileErrorLine } from '../system/system-errors.ts'

export type World = {
  clock: Clock
  /** The clock for retention, compaction and group sessions, which a test may advance. Absent: `clock`. */
  dataClock?: Clock
  disk: Disk
  random: Random
  openListener(options: ListenerOptions, accept: Accept): Listener
  /** Absent: no other program takes ports. */
  reservePort?: typeof reservePort
  /** Connects to the listeners of other nodes, without TLS. */
  dial: Dial
  /** The address of a host; undefined if it has none. If absent: only `localhost` is known. */
  resolveHost?: ((name: string) => Promise<string | undefined>) | undefined
  /** They validate large compressed batches. If absent, the node's own thread does. */
  threads?: ValidationThreads | undefined
  /** How many nodes run in this process; absent: one. */
  nodesInProcess?: number
  /** The process belongs to a program that must outlive a failure of the node. */
  isEmbedded?: boolean
  /** As in Kafka, a deleted user keeps its connections and its tokens, so that no test relies on more. */
  keepsDeletedUsers?: boolean
}

const openFiles = {
  max: openFilesMax,
  tooFew: () => `refusing connections: ${fileErrorLine('EMFILE')}`,
}

const onThisMachine = (options: ListenerOptions): ListenerOptions => ({
  ...options,
  openFiles,
  isIpv4Only: options.isIpv4Only || prefersIpv4Stack(),
})

export const systemWorld: World = {
  clock: systemClock,
  disk: nodeDisk,
  random: systemRandom,
  openListener: (options, accept) => tcpListener(onThisMachine(options), accept),
  reservePort,
  dial: dialTcp,
  resolveHost,
  threads: systemValidationThreads,
}

export const backgroundWorld: World = {
  ...systemWorld,
  clock: backgroundClock,
  openListener: (options, accept) =>
    tcpListener({ ...onThisMachine(options), isBackground: true }, accept),
}
