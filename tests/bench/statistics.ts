/** Medians and ratios of paired measurements. */

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b)
  const middle = Math.floor(sorted.length / 2)
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2
}

export type Ratio = { ratio: number; min: number; max: number }

/** The median of the ratios of the pairs, with the lowest and the highest. Ours is the numerator. */
export function ratioOf(ours: readonly number[], theirs: readonly number[]): Ratio {
  const each = ours.map((value, index) => value / theirs[index]!)
  return { ratio: median(each), min: Math.min(...each), max: Math.max(...each) }
}
