/** Adds the path to an error of the system. Node leaves it out if the call got a file handle. */
export function withPathInErrors<T>(path: string, act: () => T): T {
  try {
    return act()
  } catch (error) {
    if (error instanceof Error && !('path' in error)) Object.assign(error, { path })
    throw error
  }
}
