/** Preloaded for a suite that runs from its sources: as in a bundle, `named-tests.ts` stands for uvu. */
import { register } from 'node:module'

const named = JSON.stringify(new URL('named-tests.ts', import.meta.url).href)
const hooks = `export const resolve = (name, context, next) =>
  next(name === 'uvu' && !context.parentURL.startsWith(${named}) ? ${named} : name, context)`

register(`data:text/javascript,${encodeURIComponent(hooks)}`)
