/**
 * For users that Samsa itself has given both a PLAIN password and SCRAM credentials. Commands and the console
 * change only the credentials, so these must decide for both mechanisms.
 */

import { isSameSecret } from '../../util/platform/hashes.ts'
import { type CredentialImage, type ScramCredential, scramKey } from '../metadata/credentials.ts'
import { type CheckPassword, isSamePassword } from './plain.ts'
import { type Scram, saltPassword, scramKeysOf, scramMechanisms } from './scram-keys.ts'

type Stored = { scram: Scram; credential: ScramCredential }

export const credentialsOf = (image: CredentialImage | undefined, name: string): Stored[] =>
  scramMechanisms.flatMap((scram) => {
    const credential = image?.scram.get(scramKey({ mechanism: scram.code, name }))
    return credential ? { scram, credential } : []
  })

export const hasPassword = ({ scram, credential }: Stored, password: string): boolean =>
  isSameSecret(
    credential.storedKey,
    scramKeysOf(scram, saltPassword(scram, password, credential)).storedKey,
  )

type Users = {
  /** A JAAS line of somebody else may give a user of the same name another password. */
  passwords: ReadonlyMap<string, string>
  /** The SCRAM credentials decide. Without any, the user is deleted. */
  isStored(name: string): boolean
  credentials(): CredentialImage | undefined
}

export const checkStoredPassword =
  ({ passwords, isStored, credentials }: Users): CheckPassword =>
  (name, offered, configured) => {
    if (configured !== passwords.get(name) || !isStored(name))
      return isSamePassword(offered, configured)
    const stored = credentialsOf(credentials(), name)
    return stored.length > 0 && stored.every((each) => hasPassword(each, offered))
  }
