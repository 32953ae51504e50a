/** Stops a node: by a kill, after a failure, or cleanly. */
import type { Logger } from '../../actors/ports/logger.ts'
import { StorageError } from '../../actors/ports/partition-log.ts'
import { UserError } from '../../util/user-error.ts'
import { createKillSwitch } from './killable.ts'

export function createNodeLifecycle(log: Logger) {
  const { isOver, end, onEnd } = createKillSwitch()
  const atKill: (() => void)[] = []
  let failure: Error | undefined
  const { promise: failed, resolve: fail } = Promise.withResolvers<Error>()
  const over = new Promise<void>((resolve) => onEnd(resolve))

  /** The newest part stops first. Parts that start meanwhile are left for another call. */
  function tearDown(): void {
    for (const ending of atKill.splice(0).reverse()) ending()
  }

  function kill(): void {
    if (isOver()) return
    tearDown()
    end()
  }

  return {
    isOver,
    /** Ends timers, disk and link. Everything is closed already, or the node was killed. */
    end,
    onEnd,
    /** Registers how a kill stops one part of the node. */
    onKill: (ending: () => void) => void atKill.push(ending),
    kill,
    tearDown,
    /** Resolves with the reason if the node ended by itself. */
    failed,
    halt(why: unknown): void {
      if (isOver()) return
      // The caller of startNode reports these two, in one line without a stack.
      const isReported = why instanceof UserError || why instanceof StorageError
      if (!isReported) log.error({ err: why }, 'the node stops after a fatal error')
      failure = why instanceof Error ? why : new Error(String(why))
      kill()
      fail(failure)
    },
    /** The promises of a killed node never settle, so stop waiting at its end. @throws why it failed */
    async untilOver(step: Promise<unknown>): Promise<void> {
      await Promise.race([step, over])
      if (failure !== undefined) throw failure
    },
    /** Waits for a step of the start. @throws if the node fails meanwhile */
    unlessHalted: <T>(step: Promise<T>): Promise<T> =>
      Promise.race([step, failed.then((why) => Promise.reject(why))]),
  }
}
