import { testMutants } from './mutants.ts'

testMutants({ part: 1, of: 2 })
