/** Plants deliberate bugs, each in a process of its own. The test fails if no rule finds the bug. */
import { edgeMutants } from './edges.ts'
import { prove } from './prove.ts'

prove(edgeMutants)
