import { longScenarios, testScenarios } from './scenarios.ts'

testScenarios(longScenarios)
