/** The private file in which a data directory remembers the users of its last start. */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { digestOf } from '../../util/platform/hashes.ts'
import { UserError } from '../../util/user-error.ts'
import { replacePrivately } from './private-files.ts'
import { SECURITY_FILE } from './restore.ts'

const userShape = () =>
  v.object({
    name: v.string(),
    /** The salt of the SCRAM credentials that a start writes. Another salt shows that somebody has changed them. */
    salt: v.string(),
    /** The digest of the password that the last start has set. It is absent until a start has finished. */
    digest: v.optional(v.string()),
    /** The password that was generated, because other machines could reach the cluster. */
    generated: v.optional(v.string()),
    /** Whether the user and its password came from the options of a start. */
    isListed: v.optional(v.boolean()),
    /** If true, all mechanisms check the user's SCRAM credentials. If it has none, it counts as deleted. */
    isStored: v.boolean(),
  })
export type KnownUser = v.InferOutput<ReturnType<typeof userShape>>

export const passwordDigest = ({ salt }: KnownUser, password: string): string =>
  digestOf('sha256', [salt, password]).toString('base64url')

export type SecurityFile = {
  exists(): boolean
  /** @throws UserError if the file is damaged */
  read(): KnownUser[]
  write(users: readonly KnownUser[]): void
}

/** @param dataDir - absent for a temporary directory, which needs no such file */
export function securityFile(dataDir: string | undefined, name = SECURITY_FILE): SecurityFile {
  if (dataDir === undefined) return { exists: () => false, read: () => [], write() {} }
  const path = join(dataDir, name)
  return {
    exists: () => existsSync(path),
    read() {
      if (!existsSync(path)) return []
      const shape = v.pipe(v.string(), v.parseJson(), v.object({ users: v.array(userShape()) }))
      const parsed = v.safeParse(shape, readFileSync(path, 'utf8'))
      if (parsed.success) return parsed.output.users
      throw new UserError(
        `${path} is damaged; put it back, or remove it, which brings deleted users back`,
      )
    },
    write: (users) =>
      replacePrivately(path, `${JSON.stringify({ users }, null, 2)}\n`, { flush: true }),
  }
}
