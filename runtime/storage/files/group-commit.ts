/**
 * Runs one commit at a time. All callers that arrive meanwhile share the next commit. When the
 * promise resolves, everything that was done before the call is covered.
 */
export function groupCommit<T>(commit: () => Promise<T>): () => Promise<T> {
  let inFlight: Promise<T> | undefined
  let next: Promise<T> | undefined

  function begin(): Promise<T> {
    next = undefined
    const current = commit().finally(() => {
      inFlight = undefined
    })
    inFlight = current
    return current
  }

  return () => {
    if (next !== undefined) return next
    if (inFlight === undefined) return begin()
    next = inFlight.then(begin, begin)
    return next
  }
}
