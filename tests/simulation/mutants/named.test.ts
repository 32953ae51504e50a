/** Plants bugs that other systems once had. The test fails if no rule finds one of them. */
import { namedMutants } from './named.ts'
import { prove } from './prove.ts'

prove(namedMutants)
