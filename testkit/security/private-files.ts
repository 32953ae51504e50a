/** Files with secrets. Only their owner can read them, and they replace no file that Samsa has not written. */
import { lstatSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { systemRandom } from '../../runtime/system/random.ts'
import { temporaryDir } from '../../runtime/system/temporary-directory.ts'
import { digestOf } from '../../util/platform/hashes.ts'

export type PrivateFiles = {
  /** @returns the path. It ends with another name if this one belongs to a file of the user. */
  write(name: string, text: string): string
  /** Called when the cluster is closed. Files beside the cluster's data stay. */
  remove(): void
}

/** Has the SHA-256 and the name of each file that was written, as `sha256sum` prints them. */
const WRITTEN = '.samsa-files'

const hashOf = (content: string | Buffer): string => digestOf('sha256', [content]).toString('hex')

/** A reader finds the old or the new content, and an old file's mode does not carry over. */
export function replacePrivately(path: string, text: string, { flush = false } = {}): void {
  const draft = `${path}.${systemRandom.uuid()}.tmp`
  writeFileSync(draft, text, { mode: 0o600, flag: 'wx', flush })
  renameSync(draft, path)
}

/** @returns undefined unless the path names a regular file */
const contentOf = (path: string): Buffer | undefined =>
  lstatSync(path, { throwIfNoEntry: false })?.isFile() ? readFileSync(path) : undefined

/** Release 0.7 kept no list. Its `access.json` shows which files it has written with it. */
function unlistedFiles(directory: string): string[] {
  const access = String(contentOf(resolve(directory, 'access.json')))
  if (!/^\{\s+"admin": \{\s+"librdkafka"/.test(access)) return []
  return [
    ...['access.json', 'kcat.conf', 'client.properties', 'admin.properties'],
    ...(access.includes('"ssl.ca.pem"') ? ['ca.pem'] : []),
    ...(access.includes('"ssl.key.pem"') ? ['client.key', 'client.pem'] : []),
  ]
}

function writtenIn(directory: string): Map<string, string> {
  const list = contentOf(resolve(directory, WRITTEN))
  if (list === undefined) {
    const hashed = (name: string) => hashOf(contentOf(resolve(directory, name)) ?? '')
    return new Map(unlistedFiles(directory).map((name) => [name, hashed(name)]))
  }
  const lines = String(list).matchAll(/^(\w+) {2}(.+)$/gm)
  return new Map(Array.from(lines, ([, hash = '', name = '']) => [name, hash]))
}

/** @param dataDir - of the cluster; absent if that is temporary. Nothing is touched before the first write. */
export function privateFiles(dataDir: string | undefined): PrivateFiles {
  let place: { path: string; remove?(): void } | undefined
  let written: Map<string, string> | undefined

  function write(name: string, text: string): string {
    place ??= dataDir === undefined ? temporaryDir(() => {}) : { path: dataDir }
    written ??= writtenIn(place.path)
    const path = resolve(place.path, name)
    const old = contentOf(path)
    const isOwn = old !== undefined && hashOf(old) === written.get(name)
    if (!isOwn && lstatSync(path, { throwIfNoEntry: false })) return write(`samsa-${name}`, text)
    replacePrivately(path, text)
    written.set(name, hashOf(text))
    const list = Array.from(written, ([each, hash]) => `${hash}  ${each}\n`)
    replacePrivately(resolve(place.path, WRITTEN), list.join(''))
    return path
  }

  return { write, remove: () => place?.remove?.() }
}
