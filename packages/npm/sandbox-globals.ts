/**
 * Jest's jsdom environment removes some globals of Node, and replaces others by those of a browser:
 * a timer has no `unref`, and a Buffer is no `Uint8Array`. The library and its bundled dependencies
 * get Node's as local variables, so the globals of the test stay as they are.
 */
import { runInThisContext } from 'node:vm'

const NAMES = [
  ...['setTimeout', 'setInterval', 'setImmediate', 'queueMicrotask', 'performance'],
  ...['clearTimeout', 'clearInterval', 'clearImmediate', 'AbortController', 'AbortSignal'],
  ...['TextDecoder', 'TextEncoder', 'Uint8Array', 'ArrayBuffer', 'atob', 'btoa'],
  ...[
    'structuredClone',
    'crypto',
    'CryptoKey',
    'fetch',
    'URL',
    'URLSearchParams',
    'MessageChannel',
  ],
  // Dependencies recognize a browser by these.
  ...['window', 'self', 'document', 'navigator'],
]

/** @returns the variables by their names; none unless the sandbox imitates a browser */
export function globalsOfNode(): Record<string, unknown> {
  if (!('document' in globalThis)) return {}
  const ofNode = runInThisContext('globalThis')
  const own = Object.fromEntries(NAMES.map((name) => [name, ofNode[name]]))
  // Some dependencies write `globalThis.TextEncoder`.
  const get = (_: object, name: string | symbol) =>
    Reflect.get(Object.hasOwn(own, name) ? own : globalThis, name)
  const set = (_: object, name: string | symbol, value: unknown) =>
    Reflect.set(globalThis, name, value)
  const has = (_: object, name: string | symbol) => name in own || name in globalThis
  return { ...own, globalThis: new Proxy({}, { get, set, has }) }
}
