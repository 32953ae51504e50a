/** M7: the cost of an operation, measured in simulated histories. */
import { test } from 'uvu'
import { compareCosts } from './cost.ts'

test('M7: an operation costs the same with ten times the topics', () => compareCosts(console.log))

test.run()
