/** A thread of the pool. It plays the histories that it gets, one after the other. */
import { parentPort } from 'node:worker_threads'
import { play } from '../simulate.ts'
import type { Script } from '../world/script.ts'
import { tell } from './told.ts'

// Faults cause errors by the thousand, so skip the stack traces. To see where an error was created,
// replay its seed.
Error.stackTraceLimit = 0
parentPort!.on('message', (script: Script) => {
  void tell(play(script)).then((told) => parentPort!.postMessage(told))
})
