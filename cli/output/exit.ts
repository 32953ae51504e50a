/** Ends the process. `process.exit` alone would drop the output that a pipe has not taken yet. */
import { constants } from 'node:os'

const IMPATIENT_MS = 3_000
/** The reader has gone, as `head` does when it has enough. That is no failure. */
const CLOSED = ['EPIPE', 'EOF', 'ECONNRESET']

let unwritten: Error | undefined

/** After a terminal or pipe closes, writes fail. Nodes must still continue, or stop cleanly. */
export function watchOutput(): void {
  const { stdout, stderr } = process
  stderr.on('error', () => {})
  stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (!stdout.isTTY && !CLOSED.includes(error.code ?? '')) unwritten ??= error
  })
}

async function written(stream: NodeJS.WriteStream): Promise<void> {
  if (stream.writableLength > 0) await new Promise((resolve) => stream.write('', resolve))
  // A failed write emits its error a little later.
  await new Promise(setImmediate)
}

/**
 * Waits for the readers of both streams. Output that cannot be written, as on a full disk, is a failure.
 *
 * @param isImpatient - for a server or an interrupted command, which must end even if nobody reads its log
 */
export async function exit(
  code = Number(process.exitCode ?? 0),
  { isImpatient = false } = {},
): Promise<never> {
  if (isImpatient) setTimeout(() => process.exit(code), IMPATIENT_MS)
  // The command's own handlers would ignore a signal now.
  for (const signal of isImpatient ? [] : (['SIGINT', 'SIGTERM'] as const)) {
    process.on(signal, () => process.exit(code || 128 + constants.signals[signal]))
  }
  await written(process.stdout)
  if (unwritten) console.error(`samsa: cannot write the output: ${unwritten.message}`)
  await written(process.stderr)
  process.exit(code || (unwritten ? 1 : 0))
}
