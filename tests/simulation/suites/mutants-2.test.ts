import { testMutants } from './mutants.ts'

testMutants({ part: 2, of: 2 })
