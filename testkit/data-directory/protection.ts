/**
 * A data directory remembers whether it was secured and whether it had an authorizer. A start that merely
 * forgets an option must not open its records.
 */
import { storedProperties } from '../../runtime/config/properties.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import { replaceFile } from '../../runtime/storage/files/small-files.ts'
import type { Disk } from '../../runtime/system/disk/disk.ts'
import { join } from '../../util/platform/paths.ts'
import { UserError } from '../../util/user-error.ts'

export const PROTECTION_FILE = 'embedded-protection.properties'
const AUTHORIZER = 'authorizer.class.name'
const OPEN = 'PLAINTEXT'

type Start = {
  disk: Disk
  dataDir: string
  options: { security?: string | undefined; acls?: unknown; config?: object | undefined }
  broker: NodeConfig
  /** The variables of a container are a node's whole configuration. As in Kafka, that alone decides. */
  isOfNode: boolean
  /** A test may open its own directory on the loopback address, such as to look at the records. */
  mayOpen: boolean
}

/** For a directory of release 0.7, which has no such file. */
export type Traces = { security?: string | undefined; hasAcls?: boolean }

/** `samsa start` has written the protocol into the options for its clients. */
export const securityOfClients = (disk: Disk, dataDir: string): string | undefined =>
  /"security\.protocol": "(\w+)"/.exec(String(disk.readFile(join(dataDir, 'access.json'))))?.[1]

/** @throws UserError if the options leave out a protection, and do not turn it off explicitly */
export function keepProtection(start: Start, traces: Traces): void {
  const { disk, dataDir, options, broker, isOfNode, mayOpen } = start
  const { listeners } = broker
  const protocol = listeners.broker
    .map(({ name }) => listeners.protocols.get(name))
    .find((each) => each !== OPEN)
  const hasAuthorizer = broker.authorizer !== undefined
  const turnsAuthorizerOff = !hasAuthorizer && AUTHORIZER in (options.config ?? {})
  const stored = storedProperties(disk, join(dataDir, PROTECTION_FILE))
  const kept = new Map(stored)
  if (!isOfNode) {
    const security = protocol ?? stored.get('security') ?? traces.security
    if (security !== undefined) kept.set('security', security)
    if (hasAuthorizer || (traces.hasAcls && !stored.has('authorizer'))) kept.set('authorizer', 'on')
  }
  if (options.security !== undefined) kept.set('security', options.security)
  if (options.acls !== undefined) kept.set('authorizer', 'on')
  if (turnsAuthorizerOff && kept.has('authorizer')) kept.set('authorizer', 'off')

  const { security = OPEN, authorizer } = Object.fromEntries(kept)
  const forgotten = [
    protocol === undefined &&
      security !== OPEN &&
      `was secured with ${security}, and this start would let everybody in; give --security ${security} again, or the --setup file that has it. To open it, give --security ${OPEN}`,
    !hasAuthorizer &&
      authorizer === 'on' &&
      `had ACLs, and this start would let every user do everything; give --setup FILE with acls again, or --acls. To turn them off, give --config ${AUTHORIZER}=`,
  ].filter(Boolean)
  if (forgotten.length > 0 && !mayOpen) {
    throw new UserError(`${dataDir} ${forgotten.join('. It also ')}`)
  }
  if ([...kept].every(([key, value]) => stored.get(key) === value)) return
  const lines = Array.from(kept, ([key, value]) => `${key}=${value}\n`)
  replaceFile(disk, dataDir, PROTECTION_FILE, lines.join(''))
}
