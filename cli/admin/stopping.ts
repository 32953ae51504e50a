import { constants } from 'node:os'

/** Lets Ctrl-C end a command cleanly, so that it can commit and leave its group. A second one ends it at once. */
export function stopping(): () => boolean {
  let isStopped = false
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      isStopped = true
      process.exitCode = 128 + constants.signals[signal]
    })
  }
  return () => isStopped
}
