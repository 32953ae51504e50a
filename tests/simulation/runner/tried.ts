/** The result of a history, which a separate process prints as a line of JSON. */
export type Tried = { seed: number; rule: string | undefined; words: string | undefined }

type Played = { seed: number; failure?: { why: Error } }

/** The rule id at the start of an error message, or `error` if there is none. */
export function ruleOf(message: string): string {
  return /^(?:invariant broken: )?([A-Z]\d+|scenario):/.exec(message)?.[1] ?? 'error'
}

/** Prints the result of a history. @returns whether it failed */
export function tellTried({ seed, failure }: Played): boolean {
  const words = failure?.why.message
  const tried: Tried = { seed, rule: words && ruleOf(words), words }
  console.log(JSON.stringify(tried))
  return failure !== undefined
}
