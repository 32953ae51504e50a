/**
 * The identity provider of a test cluster with OAUTHBEARER. Clients fetch signed tokens from it as they do in
 * production: by HTTP, with the grant `client_credentials` (RFC 6749, section 4.4).
 */
import { generateKeyPairSync, sign } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { IdentityProvider } from './access.ts'
import type { ClusterUsers } from './users.ts'

type Users = Pick<ClusterUsers, 'names' | 'accepts'>

const LIFETIME_SECONDS = 3_600
const FORM_LENGTH_MAX = 16 * 1024
const header = { alg: 'ES256', kid: 'samsa' }
const fixedClaims = { iss: 'samsa', aud: 'kafka' }

const encoded = (part: object): string => Buffer.from(JSON.stringify(part)).toString('base64url')

/** @param now - the date of the brokers, which a test may advance */
export async function startIdentityProvider(
  users: Users,
  now: () => number,
): Promise<IdentityProvider> {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' })
  const keys = JSON.stringify({ keys: [{ ...publicKey.export({ format: 'jwk' }), ...header }] })

  function token(claims: object): string {
    const iat = Math.floor(now() / 1_000)
    const all = { ...fixedClaims, iat, exp: iat + LIFETIME_SECONDS, ...claims }
    const signed = `${encoded(header)}.${encoded(all)}`
    const signature = sign('sha256', Buffer.from(signed), {
      key: privateKey,
      dsaEncoding: 'ieee-p1363',
    })
    return `${signed}.${signature.toString('base64url')}`
  }

  const server = createServer(async (request, response) => {
    const sub = await userOf(request, users).catch(() => undefined)
    const body = sub
      ? { access_token: token({ sub }), token_type: 'Bearer', expires_in: LIFETIME_SECONDS }
      : { error: 'invalid_client' }
    response.writeHead(sub ? 200 : 401, { 'content-type': 'application/json', connection: 'close' })
    response.end(JSON.stringify(body))
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return {
    tokenEndpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}/token`,
    token,
    config: {
      // Brokers do not fetch the keys, because tests often replace `fetch`.
      'sasl.oauthbearer.jwks.endpoint.url': `data:application/json,${encodeURIComponent(keys)}`,
      'sasl.oauthbearer.expected.issuer': fixedClaims.iss,
      'sasl.oauthbearer.expected.audience': fixedClaims.aud,
    },
    close: () => server.close().closeAllConnections(),
  }
}

/** Clients send their id and secret in a header or in the form. */
async function userOf(request: IncomingMessage, users: Users): Promise<string | undefined> {
  let body = ''
  for await (const chunk of request) body = (body + chunk).slice(0, FORM_LENGTH_MAX)
  const form = new URLSearchParams(body)
  const basic = /^Basic (.+)$/i.exec(request.headers.authorization ?? '')?.[1]
  const given = basic
    ? Buffer.from(basic, 'base64').toString()
    : `${form.get('client_id')}:${form.get('client_secret')}`
  return users
    .names()
    .find(
      (name) => given.startsWith(`${name}:`) && users.accepts(name, given.slice(name.length + 1)),
    )
}
