/**
 * The header of each message over NATS. 64 bytes, big endian.
 *
 *  0 int8   layout, 1
 *  1 int8   kind
 *  2 uint16 sender's connection
 *  4 int32  sender's node id
 *  8 uuid   sender's incarnation
 * 24 uuid   receiver's incarnation; 0 for any
 * 40 uint32 correlation id of the request, or id of the credited transfer
 * 44 uint32 time of sending, in ms of the sender's monotonic clock
 * 48 uint32 timeout of the request in ms
 * 52 uint32 bytes of the whole message, or bytes credited
 * 56 uint32 offset of this part
 * 60 uint32 transfer id; in a whole message, the sender's `max_payload`
 */
import type { Endpoint } from '../link.ts'

export const PREFIX_BYTES = 64
const LAYOUT = 1

export const messageKinds = {
  request: 1,
  response: 2,
  rejected: 3,
  /** The request was for another incarnation. */
  otherIncarnation: 4,
  /** Reports how many bytes of a transfer have arrived, so that the sender may send more. */
  credit: 5,
  /** The handler is still running. */
  working: 6,
} as const
export type MessageKind = (typeof messageKinds)[keyof typeof messageKinds]

export type MessagePrefix = {
  kind: MessageKind
  from: Endpoint
  /**
   * The number of the sender's connection in this lane, modulo 2^16. Messages to an earlier
   * connection are lost.
   */
  connection: number
  /** null if any incarnation may get the message. */
  incarnationId: string | null
  correlationId: number
  sentAt: number
  timeoutMs: number
  total: number
  offset: number
  transfer: number
}

/** @throws if the id is not a uuid */
export function uuidBytes(id: string): Buffer {
  const bytes = Buffer.from(id, 'base64url')
  if (bytes.length !== 16) throw new Error(`'${id}' is not a uuid in base64url`)
  return bytes
}

/** Nearly all messages name the same few incarnations, so each of them is converted only once. */
const KNOWN_MAX = 256
const knownBytes = new Map<string, Buffer>()
/** By the first three bytes. */
const knownUuids = new Map<number, { uuid: string; bytes: Buffer }>()

function bytesOf(uuid: string): Buffer {
  const known = knownBytes.get(uuid)
  if (known !== undefined) return known
  if (knownBytes.size >= KNOWN_MAX) knownBytes.clear()
  const bytes = Buffer.alloc(16)
  bytes.write(uuid, 'base64url')
  knownBytes.set(uuid, bytes)
  return bytes
}

function uuidAt(message: Buffer, at: number): string {
  const key = message.readUInt32BE(at) >>> 8
  const known = knownUuids.get(key)
  if (known !== undefined && isAt(message, at, known.bytes)) return known.uuid
  if (knownUuids.size >= KNOWN_MAX) knownUuids.clear()
  const uuid = message.toString('base64url', at, at + 16)
  knownUuids.set(key, { uuid, bytes: bytesOf(uuid) })
  return uuid
}

function isAt(message: Buffer, at: number, bytes: Buffer): boolean {
  for (let i = 0; i < bytes.length; i++) if (message[at + i] !== bytes[i]) return false
  return true
}

/** Writes the prefixes of one sender. The constant fields are prepared once. */
export function prefixWriter(self: Endpoint) {
  const template = Buffer.alloc(PREFIX_BYTES)
  template.writeInt8(LAYOUT, 0)
  template.writeInt32BE(self.nodeId, 4)
  uuidBytes(self.incarnationId).copy(template, 8)

  /** `into` must have space for the prefix and the bytes that follow it. */
  return (into: Buffer, prefix: Omit<MessagePrefix, 'from'>): void => {
    into.set(template)
    into[1] = prefix.kind
    into.writeUInt16BE(prefix.connection % 2 ** 16, 2)
    if (prefix.incarnationId !== null) into.set(bytesOf(prefix.incarnationId), 24)
    into.writeUInt32BE(prefix.correlationId, 40)
    into.writeUInt32BE(Math.floor(prefix.sentAt) % 2 ** 32, 44)
    into.writeUInt32BE(Math.min(prefix.timeoutMs, 2 ** 32 - 1), 48)
    into.writeUInt32BE(prefix.total, 52)
    into.writeUInt32BE(prefix.offset, 56)
    into.writeUInt32BE(prefix.transfer, 60)
  }
}

/** @returns undefined if the message is too short for a prefix */
export const readSenderId = (message: Buffer): number | undefined =>
  message.length < PREFIX_BYTES ? undefined : message.readInt32BE(4)

/** @returns undefined if this is not a message of Samsa */
export function readPrefix(message: Buffer): MessagePrefix | undefined {
  if (message.length < PREFIX_BYTES || message[0] !== LAYOUT) return undefined
  const kind = message.readUInt8(1)
  if (kind < messageKinds.request || kind > messageKinds.working) return undefined
  const isForAny = message.readUInt32BE(24) === 0 && message.readUInt32BE(28) === 0
  return {
    kind: kind as MessageKind,
    connection: message.readUInt16BE(2),
    from: {
      nodeId: message.readInt32BE(4),
      incarnationId: uuidAt(message, 8),
    },
    incarnationId: isForAny ? null : uuidAt(message, 24),
    correlationId: message.readUInt32BE(40),
    sentAt: message.readUInt32BE(44),
    timeoutMs: message.readUInt32BE(48),
    total: message.readUInt32BE(52),
    offset: message.readUInt32BE(56),
    transfer: message.readUInt32BE(60),
  }
}
