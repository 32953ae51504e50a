/**
 * Shrinks the first seed that fails with patched code, and prints one line of JSON: the scripts
 * before and after, the rules that they broke, and the hashes of the smaller history, also after
 * its script was written and parsed again.
 */
import { drawScript } from '../draw/draw.ts'
import { shrink } from '../runner/shrink.ts'
import { tell } from '../runner/told.ts'
import { play, simulate } from '../simulate.ts'
import { parseScript, type Script } from '../world/script.ts'
import type { MutantRun, Seeds } from './mutant.ts'

export type ShrinkTold = {
  before: Script
  after: Script
  rules: { before: string | undefined; after: string | undefined; again: string | undefined }
  hashes: { after: string; again: string }
}

const { run: options, seeds } = JSON.parse(process.argv[2]!) as { run: MutantRun; seeds: Seeds }

for (let seed = seeds.from; seed < seeds.from + seeds.most; seed++) {
  const { failure } = await tell(simulate({ ...options, seed }))
  if (failure === undefined) continue
  const before = drawScript({ ...options, seed })
  const { script: after, told } = (await shrink(before, () => {}))!
  const again = await tell(play(parseScript(JSON.stringify(after))))
  const line: ShrinkTold = {
    before,
    after,
    rules: { before: failure.rule, after: told.failure?.rule, again: again.failure?.rule },
    hashes: { after: told.hash, again: again.hash },
  }
  console.log(JSON.stringify(line))
  break
}
process.exit()
