/**
 * Tells the packaged library when a cluster has closed. Most of the code has run by then, and the test that
 * used the cluster is over.
 */
let tell: (() => void) | undefined

export function onFirstClose(listener: () => void): void {
  tell = listener
}

export function clusterClosed(): void {
  tell?.()
  tell = undefined
}
