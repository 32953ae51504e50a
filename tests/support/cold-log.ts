import type { Log } from '../../actors/ports/partition-log.ts'

/** Makes all records of a log old. The disk delivers them once the returned function was called. */
export function holdReads(log: Pick<Log, 'isCold' | 'prefetch' | 'endOffset'>): () => void {
  let release = () => {}
  const read = new Promise<number>((resolve) => {
    release = () => resolve(1)
  })
  log.isCold = (from) => from < log.endOffset()
  log.prefetch = () => read
  return release
}
