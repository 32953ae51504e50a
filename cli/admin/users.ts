/** `samsa users`: lists SCRAM users, sets their passwords, and deletes them. */
import { ITERATIONS_MIN, scramMechanisms } from '../../actors/security/scram-keys.ts'
import {
  type Credential,
  deleteCredential,
  listCredentials,
  setCredential,
} from '../../runtime/client/users.ts'
import { systemRandom } from '../../runtime/system/random.ts'
import { UserError } from '../../util/user-error.ts'
import { lines, table } from '../output/table.ts'
import { type Confirming, confirm, questionAbout } from './confirm.ts'
import { ownLoginWarning, superUserWarning } from './lockout.ts'
import { chosenItems, closest, hasWildcard, shellWord } from './names.ts'
import { passwordOf } from './password.ts'
import { type CommonOptions, printResult, warn, withClient } from './with-client.ts'

type Options = CommonOptions & { mechanism?: string; iterations?: number; passwordEnv?: string }

const kind = { what: 'user', verbs: ['add', 'set', 'delete'] }

const described = ({ user, scram, iterations }: Credential) => ({
  user,
  mechanism: scram.name,
  iterations,
})

const named = (all: Credential[], names: string[]): Credential[] =>
  chosenItems(names, all, ({ user }) => user, kind)

/** Kafka's protocol can neither list nor delete a user that has only a PLAIN password. */
function namedForDeletion(all: Credential[], names: string[]): Credential[] {
  const missing = names.find((name) => !hasWildcard(name) && all.every(({ user }) => user !== name))
  if (missing === undefined) return named(all, names)
  const similar = closest(
    missing,
    all.map(({ user }) => user),
  )
  throw new UserError(
    `user ${missing} has no SCRAM password${similar ? `; did you mean ${similar}?` : '.'} To delete a PLAIN user of samsa run or samsa start --ephemeral, first run samsa users set ${shellWord(missing)}. Remove any other PLAIN user from the JAAS line or the variables of the brokers`,
  )
}

const showDone = (options: Options, done: string, credentials: Credential[]): void =>
  printResult(options, credentials.map(described), () =>
    lines(credentials.map(({ user, scram }) => `${done} the ${scram.name} password of ${user}`)),
  )

export const listUsers = (names: string[], options: CommonOptions): Promise<void> =>
  withClient(options, async (client) => {
    const found = named(await listCredentials(client), names).map(described)
    printResult(options, found, () =>
      found.length === 0
        ? 'no SCRAM users'
        : table(['USER', 'MECHANISM', 'ITERATIONS'], found.map(Object.values)),
    )
  })

export const setPassword = (verb: 'add' | 'set', user: string, options: Options): Promise<void> =>
  withClient(options, async (client) => {
    if (hasWildcard(user)) throw new UserError(`${user} is a pattern; name one user`)
    const before = (await listCredentials(client)).filter((each) => each.user === user)
    if (verb === 'add' && before.length > 0) {
      throw new UserError(`user ${user} exists; samsa users set changes the password`)
    }
    const { mechanism, passwordEnv: variable } = options
    const credentials = scramMechanisms.flatMap((scram) => {
      const old = before.find((each) => each.scram === scram)
      const isMeant = mechanism ? mechanism === scram.name : old || before.length === 0
      const iterations = options.iterations ?? old?.iterations ?? ITERATIONS_MIN
      return isMeant ? [{ user, scram, iterations }] : []
    })
    const password = await passwordOf(user, { flag: '--password-env', variable })
    for (const credential of credentials) {
      await setCredential(client, credential, { password, random: systemRandom })
    }
    const other = before.find(({ scram }) => mechanism !== undefined && scram.name !== mechanism)
    if (other) warn(`the earlier password of ${user} still works with ${other.scram.name}`)
    showDone(options, 'set', credentials)
  })

export const removeUsers = (names: string[], options: Options & Confirming): Promise<void> =>
  withClient(options, async (client, _, { file }) => {
    const { mechanism } = options
    const found = namedForDeletion(await listCredentials(client), names).filter(
      ({ scram }) => mechanism === undefined || scram.name === mechanism,
    )
    if (found.length === 0)
      throw new UserError(`${names.join(', ')}: no ${mechanism} password is set`)
    const deletion = { deleted: found, login: file?.security.credentials }
    const ofOwnLogin = ownLoginWarning(deletion)
    const warning = ofOwnLogin ?? (await superUserWarning(client, deletion))
    if (warning) warn(warning)
    if (ofOwnLogin || names.some(hasWildcard)) {
      const passwords = found.map(({ user, scram }) => `${user} (${scram.name})`)
      await confirm(options, questionAbout('Delete', 'password', passwords))
    }
    for (const credential of found) await deleteCredential(client, credential)
    showDone(options, 'deleted', found)
  })
