import { test } from 'uvu'
import { moreSeeds, testSeeds } from './seeds.ts'
import { threadOfSuite } from './thread.ts'

const half = moreSeeds.filter((seed) => seed % 2 === 1)
testSeeds(threadOfSuite(), half)

test.run()
