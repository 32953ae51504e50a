/** Gets the tokens for OAUTHBEARER from an identity provider, with a client's id and secret (KIP-768). */
import { readFile } from 'node:fs/promises'
import { json } from 'node:stream/consumers'
import { errorMessage } from '../../util/error-message.ts'
import { UserError } from '../../util/user-error.ts'
import { systemClock } from '../system/clock.ts'
import { proxyAdvice, sendHttp } from '../system/http-request.ts'

export type TokenRequest = { url: URL; id: string; secret: string; scope: string | undefined }

const TIMEOUT_MS = 10_000
/** As Kafka's `sasl.login.refresh.window.factor`. */
const USED_SHARE = 0.8

async function request({
  url,
  id,
  secret,
  scope,
}: TokenRequest): Promise<{ token: string; seconds: number }> {
  if (url.protocol === 'file:') return { token: (await readFile(url, 'utf8')).trim(), seconds: 0 }
  const response = await sendHttp(url, {
    method: 'POST',
    headers: {
      accept: 'application/json',
      authorization: `Basic ${Buffer.from(`${id}:${secret}`).toString('base64')}`,
      'content-type': 'application/x-www-form-urlencoded',
    },
    body: String(
      new URLSearchParams({ grant_type: 'client_credentials', ...(scope && { scope }) }),
    ),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
  const {
    access_token: token,
    expires_in: seconds,
    error = 'no token',
  } = Object(await json(response).catch(() => {}))
  if (typeof token !== 'string') throw new Error(`HTTP status ${response.statusCode}, ${error}`)
  return { token, seconds: Number(seconds) || 0 }
}

/** @returns a function that gives a valid token. All connections share it. */
export function tokenSource(wanted: TokenRequest): () => Promise<string> {
  const { url } = wanted
  let current: { token: Promise<string>; untilMs: number } | undefined
  async function fetchToken(): Promise<string> {
    let usableMs = 0
    try {
      const { token, seconds } = await request(wanted)
      usableMs = USED_SHARE * 1_000 * seconds
      return token
    } catch (cause) {
      const place = url.protocol === 'file:' ? url.pathname : url.origin + url.pathname
      throw new UserError(
        `cannot get a token from ${place} (${errorMessage(cause)})${proxyAdvice(url)}`,
        { cause },
      )
    } finally {
      if (current !== undefined) current.untilMs = systemClock.monotonic() + usableMs
    }
  }
  return () => {
    if (current === undefined || systemClock.monotonic() >= current.untilMs)
      current = { token: fetchToken(), untilMs: Number.POSITIVE_INFINITY }
    return current.token
  }
}
