import { test } from 'uvu'
import { firstScenarios, testScenarios } from './scenarios.ts'
import { firstSeeds, testSeeds } from './seeds.ts'
import { threadOfSuite } from './thread.ts'

const thread = threadOfSuite()
testScenarios(thread, firstScenarios)
testSeeds(thread, firstSeeds)

test.run()
