/**
 * The users `admin` and `client`, and those of the option `users`.
 *
 * PLAIN and the identity provider know the passwords of the options. Commands and the console change only SCRAM
 * credentials, so once a user has had those, they decide for all mechanisms. In a data directory that is kept,
 * every user has them.
 */
import { credentialRecord, tokenRemovals } from '../../actors/controller/scram-credentials.ts'
import type { CredentialImage, ScramCredential } from '../../actors/metadata/credentials.ts'
import {
  ITERATIONS_MIN,
  type Scram,
  saltPassword,
  scramMechanisms,
} from '../../actors/security/scram-keys.ts'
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
  /** All users get SCRAM credentials, and whoever has those may authenticate with PLAIN. */
  storesAll: boolean
  /** Other machines can try passwords. */
  isExposed: boolean
  dataDir: string | undefined
}

export type UsersOfStart = {
  /** False: the users of earlier options stay as they are. */
  listsUsers: boolean
  warn(text: string): void
}

export type ClusterUsers = ReturnType<typeof clusterUsers>

const [, SCRAM_SHA_512] = scramMechanisms

/** The first password of the options is no edit, because the stored one may be newer. */
const isEdited = (user: KnownUser, password: string, given: UserOptions['given']): boolean =>
  Object.hasOwn(given, user.name) &&
  user.digest !== undefined &&
  user.digest !== passwordDigest(user, password)

/**
 * A password that the options give anew replaces any other. Otherwise a start updates only the credentials that
 * a start has written, and gives none to a user that somebody has changed or deleted.
 */
function dueCredentials(
  user: KnownUser,
  password: string,
  { given, storesAll, scram = storesAll ? SCRAM_SHA_512 : undefined }: UserOptions,
  image: CredentialImage,
): ScramCredential[] {
  const { name, digest, isStored } = user
  const stored = credentialsOf(image, name)
  const isNew = digest !== passwordDigest(user, password)
  const replacesAll = isEdited(user, password, given)
  // Release 0.7 stored these passwords with salts that it did not remember.
  const unmarked = digest === undefined ? [password, publishedPasswords.get(name) ?? []].flat() : []
  const own = stored.filter(
    (each) =>
      replacesAll ||
      String(each.credential.salt) === user.salt ||
      unmarked.some((known) => hasPassword(each, known)),
  )
  const isUntouched = replacesAll || (own.length === stored.length && (own.length > 0 || !isStored))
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

const namesOf = (users: readonly KnownUser[]): string => users.map(({ name }) => name).join(', ')

/** @throws UserError if the data directory has a damaged list of users */
export function clusterUsers(options: UserOptions) {
  const { given, isExposed, storesAll } = options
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
    isStored: (name) =>
      passwords.has(name) ? users.some((user) => user.name === name && user.isStored) : storesAll,
    credentials: () => credentials(),
  })

  const accepts = (name: string, offered: string) => check(name, offered, passwords.get(name))

  /** Whether the password of the options no longer works, in a directory that is kept. */
  function isOutdated(name: string): boolean {
    const [user, password] = [users.find((each) => each.name === name), passwords.get(name)]
    if (options.dataDir === undefined || user === undefined || password === undefined) return false
    // This spares the slow check of a password that a start has stored.
    const salts = credentialsOf(credentials(), name).map(({ credential }) => credential.salt)
    const isOwn = salts.length > 0 && salts.every((salt) => String(salt) === user.salt)
    return !(isOwn && user.digest === passwordDigest(user, password)) && !accepts(name, password)
  }

  return {
    passwords,
    check,
    accepts,
    isOutdated,
    names: (): string[] => [
      ...passwords.keys(),
      ...Array.from(credentials()?.scram.values() ?? [], ({ name }) => name),
    ],
    /** Call it once the nodes run, while clients are paused. */
    async store(kit: Kit, { listsUsers, warn }: UsersOfStart): Promise<void> {
      credentials = () => kit.image()?.credentials()
      // Read it again, because a new cluster has removed the file of an earlier one.
      users = file.read()
      const earlier = new Map(users.map((user) => [user.name, user]))
      const untouched = users.filter(
        ({ name, isListed = !publishedPasswords.has(name) }) => isListed && !listsUsers,
      )
      const isDue = ([name]: [string, string]) => !untouched.some((user) => user.name === name)
      const wanted = [...passwords].filter(isDue).map(([name, password]) => {
        const known = earlier.get(name) ?? { name, salt: systemRandom.uuid(), isStored: false }
        const user: KnownUser = { ...known, generated: generated.get(name) }
        return { user, password }
      })
      const removed = users.filter((user) => !passwords.has(user.name) && !untouched.includes(user))
      // If this start is killed, the next one must know the salts and the generated passwords.
      remember([...wanted.map(({ user }) => user), ...removed, ...untouched])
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
      const written = wanted.map(({ user, password }) => ({
        ...user,
        digest: passwordDigest(user, password),
        isListed: Object.hasOwn(given, user.name),
        isStored: hasCredentials(user.name) || (user.isStored && !isEdited(user, password, given)),
      }))
      atStart = [...written, ...untouched]
      remember(atStart)
      if (removed.length > 0)
        warn(`removed the users that the setup no longer has: ${namesOf(removed)}`)
      const overruled = wanted
        .map(({ user }) => user)
        .filter(
          ({ name, digest }) =>
            digest === undefined && Object.hasOwn(given, name) && isOutdated(name),
        )
      if (overruled.length > 0) {
        warn(
          `these users keep their stored passwords, and not those of the setup: ${namesOf(overruled)}; change them with samsa users set`,
        )
      }
      kit.eachNode(({ loader }) => loader.listen(noteStored))
    },
    /** Call it when a reset has restored the credentials. */
    reset(): void {
      if (users !== atStart) remember(atStart)
    },
  }
}
