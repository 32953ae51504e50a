import { test } from 'uvu'
import { moreSeeds, testSeeds } from './seeds.ts'
import { threadOfSuite } from './thread.ts'

const half = moreSeeds.filter((seed) => seed % 2 === 0)
testSeeds(threadOfSuite(), half)

test.run()
