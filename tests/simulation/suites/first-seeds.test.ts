import { firstSeeds, testSeeds } from './seeds.ts'

testSeeds(firstSeeds)
