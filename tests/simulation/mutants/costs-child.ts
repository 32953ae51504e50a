/** Compares the costs of operations in patched code. */
import { compareCosts } from '../checkers/cost.ts'
import { tellTried } from '../runner/tried.ts'

const seed = 0
await compareCosts(() => {}).then(
  () => tellTried({ seed }),
  (why: Error) => tellTried({ seed, failure: { why } }),
)
process.exit()
