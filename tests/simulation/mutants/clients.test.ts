/** Plants deliberate bugs, each in a process of its own. The test fails if no rule finds the bug. */
import { clientMutants } from './clients.ts'
import { prove } from './prove.ts'

prove(clientMutants)
