/**
 * The mechanism PLAIN: the client sends its name and password in one token.
 *
 * Source: RFC 4616, and the messages of Kafka's PlainSaslServer.
 */
import { digestOf, isSameSecret } from '../../util/platform/hashes.ts'
import {
  checkAuthorizationId,
  failAuthentication,
  quotedName,
  type SaslExchange,
} from './sasl-authenticator.ts'

const digest = (text: string): Buffer => digestOf('sha256', [text])

/** Takes the same time for all passwords. */
export const isSamePassword = (offered: string, configured: string | undefined): boolean =>
  isSameSecret(digest(offered), digest(configured ?? '')) && configured !== undefined

/**
 * Decides in place of the listener. It may follow the user's SCRAM credentials.
 *
 * @param configured - undefined if the listener does not know the user
 */
export type CheckPassword = (
  user: string,
  offered: string,
  configured: string | undefined,
) => boolean

/**
 * @param passwordOf - undefined if there is no such user
 * @param hasScram - `check` may reject a user once its SCRAM credentials are deleted, which ends its sessions
 */
export const plainMechanism =
  (
    passwordOf: (user: string) => string | undefined,
    check?: CheckPassword,
    hasScram = (_user: string) => false,
  ) =>
  (): SaslExchange =>
  (token) => {
    const parts = token.toString().split('\0')
    const [authorizationId = '', user = '', password = ''] = parts
    if (parts.length !== 3)
      failAuthentication(`expected 3 parts in the PLAIN token, got ${parts.length}`)
    if (user === '') failAuthentication('username not specified')
    if (password === '') failAuthentication('password not specified')
    const expected = passwordOf(user)
    const isAccepted = () => check?.(user, password, expected) ?? isSamePassword(password, expected)
    if (!isAccepted()) {
      const why =
        expected === undefined && !(check && hasScram(user))
          ? 'PLAIN has no user'
          : 'wrong PLAIN password for user'
      failAuthentication('Invalid username or password', `${why} ${quotedName(user)}`)
    }
    checkAuthorizationId(authorizationId, user)
    const isRevoked = () => !hasScram(user) && !isAccepted()
    const identity = { principal: `User:${user}`, ...(check && { isRevoked }) }
    return { reply: Buffer.alloc(0), identity }
  }
