import { share } from './part.ts'
import { shortScenarios, testScenarios } from './scenarios.ts'

testScenarios(share(shortScenarios, { part: 2, of: 2 }))
