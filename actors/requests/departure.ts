/**
 * The end of a client's connection. Requests that wait for data are dropped with their client.
 * Otherwise clients that ask and disconnect would fill the memory (W5).
 */
export type Departure = {
  /**
   * Calls back once when the connection ends, or at once if it has ended. @returns a function that
   * cancels this
   */
  whenOver(then: () => void): () => void
}

export function createDeparture(): Departure & { over(): void } {
  /** undefined for most connections, on which nothing ever waits. */
  let waiting: Set<() => void> | undefined
  let isOver = false
  return {
    whenOver(then) {
      if (isOver) {
        then()
        return () => {}
      }
      waiting ??= new Set()
      waiting.add(then)
      return () => void waiting?.delete(then)
    },
    over() {
      isOver = true
      const callbacks = waiting
      waiting = undefined
      for (const then of callbacks ?? []) then()
    },
  }
}
