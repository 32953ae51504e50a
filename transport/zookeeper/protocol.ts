/** Constants and errors from ZooDefs, KeeperException and zookeeper.jute of ZooKeeper 3.8. */
import { type ZkOperation, type ZnodeAccess, ZooKeeperError } from './zookeeper.ts'

export const OPCODES = {
  create: 1,
  delete: 2,
  exists: 3,
  get: 4,
  set: 5,
  getAcl: 6,
  children: 8,
  sync: 9,
  ping: 11,
  check: 13,
  multi: 14,
  auth: 100,
  sasl: 102,
  close: -11,
  error: -1,
} as const

/** These requests have fixed ids, and their responses may overtake others. */
export const PING_XID = -2
export const AUTH_XID = -4

/** The default of `jute.maxbuffer`. */
export const REQUEST_BYTES_MAX = 0xfffff

export const SEQUENTIAL_FLAG = 2

export const ERROR_CODES = {
  /** In a multi: an earlier operation has failed. */
  RuntimeInconsistency: -2,
  Unimplemented: -6,
  BadArguments: -8,
  NoNode: -101,
  NoAuth: -102,
  BadVersion: -103,
  NoChildrenForEphemerals: -108,
  NodeExists: -110,
  NotEmpty: -111,
  SessionExpired: -112,
  InvalidAcl: -114,
  AuthFailed: -115,
  LoginRequired: -124,
  QuotaExceeded: -125,
  Throttled: -127,
} as const

export const PERMISSIONS = { read: 1, write: 2, create: 4, delete: 8, all: 31 } as const

export type ZkAcl = { permissions: number; scheme: string; id: string }

const everybody = { scheme: 'world', id: 'anyone' }
/** The server replaces this entry with the session's authenticated identities. */
const creator = { permissions: PERMISSIONS.all, scheme: 'auth', id: '' }

export const ACLS: Record<ZnodeAccess, ZkAcl[]> = {
  open: [{ permissions: PERMISSIONS.all, ...everybody }],
  readable: [creator, { permissions: PERMISSIONS.read, ...everybody }],
  private: [creator],
}

/** The access that an ACL grants without authentication. An IP address does not authenticate. */
export function accessIn(acl: readonly ZkAcl[]): ZnodeAccess {
  const allows = (permission: number) =>
    acl.some(({ scheme, permissions }) => /^(world|ip)$/.test(scheme) && permissions & permission)
  if (allows(PERMISSIONS.write)) return 'open'
  return allows(PERMISSIONS.read) ? 'readable' : 'private'
}

const LOG_IN =
  'authenticate as the brokers do, with zookeeper.sasl.jaas.config or zookeeper.ssl.keystore.location'

const meanings = new Map<number, [ZooKeeperError['code'], string]>([
  [ERROR_CODES.BadArguments, ['Other', 'the path is not valid']],
  [ERROR_CODES.NoNode, ['NoNode', 'the znode or its parent does not exist']],
  [ERROR_CODES.NoAuth, ['NoAuth', `an ACL forbids it; ${LOG_IN}`]],
  [ERROR_CODES.BadVersion, ['BadVersion', 'the znode has another version']],
  [ERROR_CODES.NoChildrenForEphemerals, ['Other', 'the parent is ephemeral']],
  [ERROR_CODES.NodeExists, ['NodeExists', 'the znode exists']],
  [ERROR_CODES.NotEmpty, ['NotEmpty', 'the znode has children']],
  [ERROR_CODES.SessionExpired, ['SessionExpired', 'the session has expired']],
  [ERROR_CODES.InvalidAcl, ['NoAuth', `zookeeper.set.acl needs authentication; ${LOG_IN}`]],
  [ERROR_CODES.AuthFailed, ['AuthFailed', 'the user or the password is wrong']],
  [ERROR_CODES.LoginRequired, ['AuthFailed', `the server demands valid credentials; ${LOG_IN}`]],
  [
    ERROR_CODES.QuotaExceeded,
    ['Other', "a quota of ZooKeeper is used up; raise it with 'setquota'"],
  ],
  [ERROR_CODES.Throttled, ['Other', 'the server is overloaded']],
])

/** @param request - the words after "ZooKeeper refuses to", such as `read /controller` */
export function zkErrorOf(error: number, request: string, operation?: ZkOperation): ZooKeeperError {
  const [code, why] = meanings.get(error) ?? ['Other', `error ${error}`]
  return new ZooKeeperError(code, `ZooKeeper refuses to ${request}: ${why}`, operation)
}
