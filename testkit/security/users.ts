/**
 * The users `admin` and `client`, and those of the option `users`.
 *
 * PLAIN and the identity provider know the passwords of the options. Commands and the console change only SCRAM
 * credentials, so once a user has had those, they decide for all mechanisms.
 */
import { credentialRecord, tokenRemovals } from '../../actors/controller/scram-credentials.ts'
import type { CredentialImage, ScramCredential } from '../../actors/metadata/credentials.ts'
import { ITERATIONS_MIN, type Scram, saltPassword } from '../../actors/security/scram-keys.ts'
import {
  checkStoredPassword,
  credentialsOf,
  hasPassword,
} from '../../actors/security/stored-passwords.ts'
import { systemRandom } from '../../runtime/system/random.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { present } from '../../util/invariant.ts'
import type { Kit } from '../kit.ts'
import { publishedPasswords } from './access.ts'
import { type KnownUser, passwordDigest, securityFile } from './security-file.ts'

type UserOptions = {
  given: Record<string, string>
  /** The mechanism of the cluster, if that is one of SCRAM. */
  scram: Scram | undefined
  /** Other machines can try passwords. */
  isExposed: boolean
  dataDir: string | undefined
}

export type ClusterUsers = ReturnType<typeof clusterUsers>

/**
 * A password that the options give anew replaces any other. Otherwise a start updates only the credentials that
 * a start has written, and gives none to a user that somebody has changed or deleted.
 */
function dueCredentials(
  user: KnownUser,
  password: string,
  { given, scram }: UserOptions,
  image: CredentialImage,
): ScramCredential[] {
  const { name, digest, isStored } = user
  const stored = credentialsOf(image, name)
  const isNew = digest !== passwordDigest(user, password)
  const isEdited = isNew && Object.hasOwn(given, name)
  // Release 0.7 stored the published passwords with salts that it did not remember.
  const published = digest === undefined ? publishedPasswords.get(name) : undefined
  const own = stored.filter(
    (each) =>
      isEdited ||
      String(each.credential.salt) === user.salt ||
      (published !== undefined && hasPassword(each, published)),
  )
  const isUntouched = isEdited || (own.length === stored.length && (own.length > 0 || !isStored))
  const due = isNew ? own.map((each) => each.scram) : []
  if (scram && isUntouched && !stored.some((each) => each.scram === scram)) due.push(scram)
  const salting = { salt: Buffer.from(user.salt), iterations: ITERATIONS_MIN }
  return due.map((each) =>
    credentialRecord(each, {
      name,
      ...salting,
      saltedPassword: saltPassword(each, password, salting),
    }),
  )
}

function* removalOf({ name }: KnownUser, image: CredentialImage): Generator<MetadataRecord> {
  for (const { scram } of credentialsOf(image, name)) {
    yield { type: 'RemoveUserScramCredentialRecord', name, mechanism: scram.code }
  }
}

/** @throws UserError if the data directory has a damaged list of users */
export function clusterUsers(options: UserOptions) {
  const { given, isExposed } = options
  const file = securityFile(options.dataDir)
  let users = file.read()
  const generated = new Map(
    [...publishedPasswords.keys()].flatMap((name): [string, string][] => {
      const earlier = users.find((user) => user.name === name)?.generated
      const password = earlier ?? (isExposed ? systemRandom.uuid() : undefined)
      return password === undefined ? [] : [[name, password]]
    }),
  )
  const passwords = new Map([...publishedPasswords, ...generated, ...Object.entries(given)])
  let atStart = users
  let credentials = (): CredentialImage | undefined => undefined

  const hasCredentials = (name: string) => credentialsOf(credentials(), name).length > 0

  function remember(now: KnownUser[]): void {
    if (!file.exists() || JSON.stringify(now) !== JSON.stringify(users)) file.write(now)
    users = now
  }

  function noteStored(): void {
    const isNewlyStored = ({ name, isStored }: KnownUser) => !isStored && hasCredentials(name)
    if (!users.some(isNewlyStored)) return
    remember(users.map((user) => ({ ...user, isStored: user.isStored || isNewlyStored(user) })))
  }

  const check = checkStoredPassword({
    passwords,
    isStored: (name) => users.some((user) => user.name === name && user.isStored),
    credentials: () => credentials(),
  })

  return {
    passwords,
    check,
    accepts(name: string, offered: string): boolean {
      const configured = passwords.get(name)
      return configured !== undefined && check(name, offered, configured)
    },
    /** Call it once the nodes run, while clients are paused. */
    async store(kit: Kit): Promise<void> {
      credentials = () => kit.image()?.credentials()
      // Read it again, because a new cluster has removed the file of an earlier one.
      users = file.read()
      const earlier = new Map(users.map((user) => [user.name, user]))
      const wanted = Array.from(passwords, ([name, password]) => {
        const known = earlier.get(name) ?? { name, salt: systemRandom.uuid(), isStored: false }
        const user: KnownUser = { ...known, generated: generated.get(name) }
        return { user, password }
      })
      const removed = [...earlier.values()].filter(({ name }) => !passwords.has(name))
      // If this start is killed, the next one must know the salts and the generated passwords.
      remember([...wanted.map(({ user }) => user), ...removed])
      const image = present(credentials(), 'the nodes have started')
      const records = [
        ...removed.flatMap((user) => [...removalOf(user, image)]),
        ...tokenRemovals(
          image,
          removed.map(({ name }) => name),
        ),
        ...wanted.flatMap(({ user, password }) => dueCredentials(user, password, options, image)),
      ]
      if (records.length > 0) await kit.writeMetadata(() => records)
      atStart = wanted.map(({ user, password }) => {
        const digest = passwordDigest(user, password)
        const isEdited = digest !== user.digest && Object.hasOwn(given, user.name)
        const isStored = hasCredentials(user.name) || (user.isStored && !isEdited)
        return { ...user, digest, isStored }
      })
      remember(atStart)
      kit.eachNode(({ loader }) => loader.listen(noteStored))
    },
    /** Call it when a reset has restored the credentials. */
    reset(): void {
      if (users !== atStart) remember(atStart)
    },
  }
}
