/**
 * DescribeUserScramCredentials v0, handled by every node from its image, and AlterUserScramCredentials v0,
 * decided by the active controller (KIP-554).
 *
 * - Descriptions contain mechanisms and iterations, never salts or keys.
 * - A new password applies to new authentications. A deletion also ends the user's sessions and removes its
 *   delegation tokens, except in a test cluster.
 */

import { DescribeUserScramCredentials } from '../../transport/messages/50-describe-user-scram-credentials.ts'
import { AlterUserScramCredentials } from '../../transport/messages/51-alter-user-scram-credentials.ts'
import type { Request } from '../../transport/protocol/api.ts'
import type { ErrorName } from '../../transport/protocol/errors.ts'
import { errorFields, noError } from '../controller/cluster.ts'
import { alterCredentials } from '../controller/scram-credentials.ts'
import { type CredentialImage, scramKey } from '../metadata/credentials.ts'
import { handler } from '../requests/handler.ts'
import { scramMechanisms } from '../security/scram-keys.ts'
import { forwardingHandler } from './forwarding/forwarded.ts'
import type { ControllerHost } from './hosts/controller.ts'

const versions = [0, 0] as const

export const handleDescribeUserScramCredentials = handler<
  typeof DescribeUserScramCredentials,
  Pick<ControllerHost, 'image'>
>(
  DescribeUserScramCredentials,
  { versions, needs: { 'Cluster:Describe': true } },
  ({ users }, _, host) => {
    const credentials = host.image().credentials()
    const isRepeated = new Map<string, boolean>()
    for (const { name } of users ?? []) isRepeated.set(name, isRepeated.has(name))
    const results = namesOf(users?.length ? users : credentials.scram.values()).map((user) =>
      isRepeated.get(user) ? namedTwice(user) : described(credentials, user),
    )
    return { throttleTimeMs: 0, ...noError, results }
  },
  (_, error, message) => ({ throttleTimeMs: 0, ...errorFields(error, message), results: [] }),
)

function described({ scram }: CredentialImage, user: string) {
  const credentialInfos = scramMechanisms
    .flatMap(({ code }) => scram.get(scramKey({ mechanism: code, name: user })) ?? [])
    .map(({ mechanism, iterations }) => ({ mechanism, iterations }))
  if (credentialInfos.length > 0) return { user, credentialInfos, ...noError }
  const why = `Attempt to describe a user credential that does not exist: ${user}`
  return { user, credentialInfos, ...errorFields('RESOURCE_NOT_FOUND', why) }
}

const namedTwice = (user: string) => ({
  user,
  credentialInfos: [],
  ...errorFields('DUPLICATE_RESOURCE', `Cannot describe SCRAM credentials of ${user} twice.`),
})

const notAltered = (
  { deletions, upsertions }: Request<typeof AlterUserScramCredentials>,
  error: ErrorName,
  message: string | null,
) => ({
  throttleTimeMs: 0,
  results: namesOf([...deletions, ...upsertions]).map((user) => ({
    user,
    ...errorFields(error, message),
  })),
})

export const handleAlterUserScramCredentials = handler<
  typeof AlterUserScramCredentials,
  ControllerHost
>(
  AlterUserScramCredentials,
  { versions, needs: { 'Cluster:Alter': true } },
  async (request, _, { controller, keepsDeletedUsers }) => ({
    throttleTimeMs: 0,
    results: await controller.write((cluster) =>
      alterCredentials(cluster, request, keepsDeletedUsers),
    ),
  }),
  notAltered,
)

export const forwardAlterUserScramCredentials = forwardingHandler(
  AlterUserScramCredentials,
  versions,
  notAltered,
)

const namesOf = (named: Iterable<{ name: string }>): string[] => [
  ...new Set(Array.from(named, ({ name }) => name)),
]
