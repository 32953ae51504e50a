/**
 * Finds the first index from `low` on for which `isBefore` is false, or `high` if there is none.
 * All indexes for which it is true must come first.
 */
export function bisect(low: number, high: number, isBefore: (index: number) => boolean): number {
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isBefore(middle)) low = middle + 1
    else high = middle
  }
  return low
}
