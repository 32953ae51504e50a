/** Prints the playground as the sources have it now. A checkout that runs its sources uses this. */
await import('tsx/esm')
const { playgroundHtml } = await import('./playground.ts')
process.stdout.write(await playgroundHtml())
