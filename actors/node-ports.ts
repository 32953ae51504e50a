import type { Config } from './config/config.ts'
import type { Transitions } from './hosting/transitions.ts'
import type { MetadataImage } from './metadata/image.ts'
import type { Clock } from './ports/clock.ts'
import type { Logger } from './ports/logger.ts'
import type { Random } from './ports/random.ts'

type Ports = {
  readonly nodeId: number
  readonly clusterId: string
  readonly config: Config
  readonly clock: Clock
  /** The time by which data may expire. It is behind `clock.now()` while the clocks are in doubt (S31). */
  expiryNow(): number
  readonly random: Random
  readonly log: Logger
  image(): MetadataImage
  /** Halts the node after a broken invariant. */
  halt(why: unknown): void
  /** Stops the node for a reason that the user can fix. `why` is one line. */
  giveUp(why: string): void
  readonly transitions?: Transitions | undefined
}

/** A node gives these ports to its actors. Each actor names those that it needs. */
export type NodePorts<Name extends keyof Ports> = Pick<Ports, Name>
