import { share } from './part.ts'
import { otherSeeds, testSeeds } from './seeds.ts'

testSeeds(share(otherSeeds, { part: 1, of: 3 }))
