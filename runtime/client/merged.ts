/** Yields the items of several sources as they arrive. It reads a source again only after yielding its last item. */
export async function* merged<T>(sources: readonly AsyncIterator<T>[]): AsyncGenerator<T, void> {
  type Outcome = { source: AsyncIterator<T>; next: Promise<IteratorResult<T>> }
  const settled: Outcome[] = []
  let wake = () => {}
  function pull(source: AsyncIterator<T>): void {
    const next = source.next()
    // `Promise.race` would leak: each iteration would add a listener to the promise of each idle source.
    const report = () => {
      settled.push({ source, next })
      wake()
    }
    next.then(report, report)
  }
  for (const source of sources) pull(source)
  try {
    for (let open = sources.length; open > 0;) {
      const outcome = settled.shift()
      if (outcome === undefined) {
        await new Promise<void>((resolve) => {
          wake = resolve
        })
        continue
      }
      const { done, value } = await outcome.next
      if (done) open--
      else {
        yield value
        pull(outcome.source)
      }
    }
  } finally {
    // Do not await this: a source ends only after its pending read. Its errors no longer matter to the caller.
    for (const source of sources) source.return?.().catch(() => {})
  }
}
