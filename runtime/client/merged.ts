/** Yields the items of several sources as they come. A source waits while its item is not taken. */
export async function* merged<T>(sources: readonly AsyncIterator<T>[]): AsyncGenerator<T, void> {
  type Outcome = { source: AsyncIterator<T>; next: Promise<IteratorResult<T>> }
  const settled: Outcome[] = []
  let wake = () => {}
  function pull(source: AsyncIterator<T>): void {
    const next = source.next()
    // `Promise.race` would add a listener to each quiet source in every iteration.
    const report = () => {
      settled.push({ source, next })
      wake()
    }
    next.then(report, report)
  }
  for (const source of sources) pull(source)
  try {
    for (let open = sources.length; open > 0; ) {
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
    // Nobody reads these sources any more, and one may still wait for its next item.
    for (const source of sources) source.return?.().catch(() => {})
  }
}
