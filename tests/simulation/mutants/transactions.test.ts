/** Plants deliberate bugs in transactions, each in a process of its own. The test fails if no rule finds the bug. */

import { prove } from './prove.ts'
import { transactionMutants } from './transactions.ts'

prove(transactionMutants)
