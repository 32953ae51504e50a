/** Rejects requests that a foreign web page has caused. */
import type { IncomingMessage } from 'node:http'
import { HttpError } from './errors.ts'

/**
 * A foreign page can point its own name to this machine, and the browser then lets it read the responses. It
 * cannot do that with an address, or with a name that it does not own.
 *
 * @param allowed - further names, in lower case
 * @param advice - tells how to allow a name
 * @throws HttpError 403
 */
export function checkHost(
  { headers: { host = '' } }: IncomingMessage,
  allowed: readonly string[],
  advice: (name: string) => string,
): void {
  const name = host.replace(/:\d+$/, '').toLowerCase()
  if (/^(\d+\.\d+\.\d+\.\d+|\[[\da-f:.]+\]|localhost)$/.test(name) || allowed.includes(name)) return
  const shown = /^[\w.-]{1,253}$/.test(name) ? name : 'NAME'
  throw new HttpError(403, `use an address or localhost, or ${advice(shown)}`)
}

/** A link from another site may open the page. Scripts, images and forms of another site get nothing. */
export function checkOrigin({ method, headers }: IncomingMessage, server: string): void {
  const { origin, host = '', 'sec-fetch-site': site = 'none', 'sec-fetch-dest': use } = headers
  // The scheme may differ, if a proxy ends TLS.
  const isOwn = origin === undefined || origin.replace(/^https?:\/\//, '') === host.toLowerCase()
  const isLink = method === 'GET' && use === 'document'
  if (isOwn && (site === 'none' || site === 'same-origin' || isLink)) return
  throw new HttpError(403, `pages of other sites may not use ${server}`)
}
