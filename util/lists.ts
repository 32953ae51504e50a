/** Divides and sorts lists. The console's page uses it too, so it needs nothing of Node.js. */

export function pushTo<K, T>(lists: Map<K, T[]>, key: K, item: T): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}

export function isSameList<T>(a: readonly T[], b: readonly T[]): boolean {
  if (a === b) return true
  if (a.length !== b.length) return false
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false
  return true
}

/** Items with equal keys keep their order. */
export const sortedBy = <T>(items: readonly T[], keyOf: (item: T) => string | number): T[] =>
  items
    .map((item) => ({ item, key: keyOf(item) }))
    .sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0))
    .map(({ item }) => item)

export function* chunksOf<T>(items: readonly T[], size: number): Generator<T[], void> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size)
}

/** A portion ends with the item that makes it full, so no portion is empty. */
export function* chunksByWeight<T>(
  items: readonly T[],
  weightOf: (item: T) => number,
  isFull: (count: number, weight: number) => boolean,
): Generator<T[], void> {
  let [from, weight] = [0, 0]
  for (const [at, item] of items.entries()) {
    weight += weightOf(item)
    if (!isFull(at + 1 - from, weight) && at + 1 < items.length) continue
    yield items.slice(from, at + 1)
    from = at + 1
    weight = 0
  }
}

/** @returns null if a part is unknown, since a partial sum would mislead */
export const totalOf = (parts: readonly (number | null)[]): number | null =>
  parts.reduce((sum, part) => (sum === null || part === null ? null : sum + part), 0)
