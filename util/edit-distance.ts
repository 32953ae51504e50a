import { levenshtein } from './libraries.cjs'

/** Counts the characters to insert, remove or replace. */
export const editDistance = (a: string, b: string): number => levenshtein().distance(a, b)

/** The name that a misspelt one probably means, ignoring case. @param most - the largest distance */
export function nearestName(
  name: string,
  names: Iterable<string>,
  most: number,
): string | undefined {
  const wanted = name.toLowerCase()
  const [closest] = Array.from(names, (each) => ({
    each,
    distance: editDistance(wanted, each.toLowerCase()),
  })).sort((a, b) => a.distance - b.distance)
  return closest !== undefined && closest.distance <= most ? closest.each : undefined
}
