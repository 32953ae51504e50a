/**
 * One of three nodes that do the least work that replication over NATS needs. A leader checks the CRC
 * of a batch, appends it, and sends it to both followers, which do the same and answer. There is no
 * metadata, no index, no fetch session and no failure. Every topic exists, and has six partitions.
 *
 *   relay-node ID NATS_PORT FOLDER PORT1 PORT2 PORT3
 */
import { openSync, writeSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { fillDefaults } from '../../../runtime/client/message.ts'
import { allocatePooled, releaseBuffer } from '../../../transport/buffer-pool.ts'
import { CRLF_BYTES, messageReader } from '../../../transport/links/nats/messages.ts'
import { Produce } from '../../../transport/messages/00-produce.ts'
import { Metadata } from '../../../transport/messages/03-metadata.ts'
import { ApiVersions } from '../../../transport/messages/18-api-versions.ts'
import { InitProducerId } from '../../../transport/messages/22-init-producer-id.ts'
import {
  type Api,
  decodeRequest,
  encodeResponse,
  framed,
  peekRequestHeader,
} from '../../../transport/protocol/api.ts'
import { checkBytes } from '../../../transport/records/batch.ts'
import { readingInto } from '../../../transport/tcp/reading-into.ts'

const [id = 0, natsPort = 0] = process.argv.slice(2, 4).map(Number)
const dir = process.argv[4]
const ports = process.argv.slice(5).map(Number)
const others = [1, 2, 3].filter((each) => each !== id)
const partitions = [0, 1, 2, 3, 4, 5]
const files = partitions.map((partition) => openSync(`${dir}/${id}-${partition}.log`, 'a'))
/** Later versions name topics by id. */
const served: [Api, number][] = [
  [Produce, 12],
  [Metadata, 9],
  [ApiVersions, 3],
  [InitProducerId, 4],
]

function append(partition: number, batch: Buffer): void {
  checkBytes(batch, 0)
  writeSync(files[partition]!, batch)
}

/** All that is written in one turn leaves with one system call. */
function send(socket: Socket, pieces: (string | Buffer)[], then?: () => void): void {
  if (socket.writableCorked === 0) {
    socket.cork()
    process.nextTick(() => socket.uncork())
  }
  for (const [at, piece] of pieces.entries())
    socket.write(piece, at === pieces.length - 1 ? then : undefined)
}

const waiting = new Map<number, () => void>()
let lastId = 0

const reader = messageReader((message, lineBytes) => {
  const [verb, subject = '', , reply] = message.toString('latin1', 0, lineBytes).split(' ')
  if (verb?.startsWith('PING')) send(nats, ['PONG\r\n'])
  if (verb !== 'MSG') return
  const [, kind, number] = subject.split('.')
  if (kind === 'stored') return waiting.get(Number(number))?.()
  append(Number(number), message.subarray(lineBytes, -CRLF_BYTES))
  releaseBuffer(message)
  send(nats, [`PUB ${reply} 0\r\n\r\n`])
})

const onread = {
  buffer: reader.freeSpace,
  callback(bytes: number, room: Uint8Array) {
    reader.filled(room, bytes)
    return true
  },
}
const nats = connect({ host: '127.0.0.1', port: natsPort, noDelay: true, onread })
send(nats, [`CONNECT {"verbose":false}\r\nSUB ${id}.> 1\r\n`])

function produce(frame: Buffer, respond: (fields: object) => void): void {
  const { topicData } = decodeRequest(Produce, peekRequestHeader(frame), frame)
  const number = ++lastId
  let missing = 0
  const responses = topicData.map(({ name, partitionData }) => ({
    name,
    partitionResponses: partitionData.map(({ index, records }) => {
      append(index, records!)
      for (const other of others) {
        missing++
        send(nats, [
          `PUB ${other}.append.${index} ${id}.stored.${number} ${records!.length}\r\n`,
          records!,
          '\r\n',
        ])
      }
      return { index }
    }),
  }))
  waiting.set(number, () => {
    if (--missing > 0) return
    waiting.delete(number)
    releaseBuffer(frame)
    respond({ responses })
  })
}

function responseOf(api: Api, frame: Buffer): object {
  if (api === InitProducerId) return { producerId: 1 }
  if (api === ApiVersions) {
    const apiKeys = served.map(([{ key, versions }, maxVersion]) => ({
      apiKey: key,
      minVersion: versions[0],
      maxVersion,
    }))
    return { apiKeys }
  }
  const { topics } = decodeRequest(Metadata, peekRequestHeader(frame), frame)
  const led = partitions.map((partitionIndex) => ({
    partitionIndex,
    leaderId: 1 + (partitionIndex % 3),
  }))
  return {
    brokers: ports.map((port, at) => ({ nodeId: at + 1, host: '127.0.0.1', port })),
    topics: (topics ?? []).map(({ name }) => ({ name, partitions: led })),
  }
}

function handle(socket: Socket, frame: Buffer): void {
  const { apiKey, apiVersion, correlationId } = peekRequestHeader(frame)
  const [api] = served.find(([{ key }]) => key === apiKey)!
  // Each follower answers in order, so the responses keep the order of their requests.
  const respond = (fields: object) =>
    send(
      socket,
      framed(
        encodeResponse(
          api,
          apiVersion,
          correlationId,
          fillDefaults(api.response.struct, fields) as never,
        ),
      ),
    )
  if (api === Produce) produce(frame, respond)
  else respond(responseOf(api, frame))
}

/** Reads the requests of a client. Most of a large one arrives directly in its own memory. */
function serve(given: Socket): void {
  const scratch = Buffer.allocUnsafeSlow(16 * 1024)
  const size = Buffer.alloc(4)
  let [whole, held]: [Buffer, number] = [size, 0]
  function arrive(bytes: number): void {
    held += bytes
    if (held < whole.length) return
    if (whole !== size) handle(socket, whole)
    const next = whole === size ? size.readInt32BE() : 0
    whole = next === 0 ? size : next < 4_096 ? Buffer.allocUnsafe(next) : allocatePooled(next)
    held = 0
  }
  const socket = readingInto(given, {
    buffer: () => (whole.length - held > scratch.length ? whole.subarray(held) : scratch),
    callback(bytes, room) {
      for (let at = 0; at < bytes;) {
        const taken = room === scratch ? scratch.copy(whole, held, at, bytes) : bytes
        at += taken
        arrive(taken)
      }
      return true
    },
  })!
  socket.on('error', () => {}).resume()
}

createServer({ noDelay: true, pauseOnConnect: true }, serve).listen(ports[id - 1], '127.0.0.1')
