/** Plants deliberate bugs, each in a process of its own. The test fails if no rule finds the bug. */
import { diskMutants } from './disks.ts'
import { prove } from './prove.ts'

prove(diskMutants)
