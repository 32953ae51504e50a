/** Groups and sorts lists. Both keep the order of items with equal keys. */

export function grouped<T, K>(items: readonly T[], keyOf: (item: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>()
  for (const item of items) {
    if (groups.get(keyOf(item))?.push(item) === undefined) groups.set(keyOf(item), [item])
  }
  return groups
}

export const sortedBy = <T>(items: readonly T[], keyOf: (item: T) => string | number): T[] =>
  items
    .map((item) => ({ item, key: keyOf(item) }))
    .sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0))
    .map(({ item }) => item)
