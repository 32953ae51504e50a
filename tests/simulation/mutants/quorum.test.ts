/** Plants deliberate bugs, each in a process of its own. The test fails if no rule finds the bug. */
import { prove } from './prove.ts'
import { quorumMutants } from './quorum.ts'

prove(quorumMutants)
