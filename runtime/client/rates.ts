/** Bytes per second as people write them: `50MB` counts in thousands, and `50MiB` in 1,024s. */

const PREFIXES = ['', 'K', 'M', 'G']

export function parseRate(text: string): number | undefined {
  const [, number, prefix = '', binary] =
    /^(\d+(?:\.\d+)?) ?(?:([kKMG])(i)?)?B?(?:\/s)?$/.exec(text) ?? []
  const exponent = PREFIXES.indexOf(prefix.toUpperCase())
  const bytes = Math.round(Number(number) * (binary ? 1_024 : 1_000) ** exponent)
  return Number.isSafeInteger(bytes) ? bytes : undefined
}

/** Uses the largest unit that needs no rounding. */
export function rateText(bytes: number): string {
  for (const exponent of [3, 2, 1]) {
    for (const [base, unit] of [
      [1_000, 'B'],
      [1_024, 'iB'],
    ] as const) {
      const count = bytes / base ** exponent
      if (Number.isInteger(count)) return `${count}${PREFIXES[exponent]}${unit}/s`
    }
  }
  return `${bytes}B/s`
}
