/** A place where listeners can watch a hot path. While nobody listens, it costs one comparison. */
export type Tap<T> = {
  /**
   * @param listener runs inside the node's work, so it must not throw or call into the node
   * @returns ends the listening
   */
  listen(listener: (seen: T) => void): () => void
  /** Ask this before `report`, so that nothing is allocated while nobody listens. */
  readonly hasListeners: boolean
  report(seen: T): void
}

export function createTap<T>(): Tap<T> {
  let listeners: readonly ((seen: T) => void)[] = []
  const tap = {
    hasListeners: false,
    listen(listener: (seen: T) => void) {
      listeners = [...listeners, listener]
      tap.hasListeners = true
      return () => {
        listeners = listeners.filter((each) => each !== listener)
        tap.hasListeners = listeners.length > 0
      }
    },
    report(seen: T) {
      for (const listener of listeners) listener(seen)
    },
  }
  return tap
}
