/** The HTTP server of the console. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { KafkaError } from '../../transport/protocol/errors.ts'
import type { Client } from '../client/client.ts'
import { HttpError, sharedBudget } from '../http/budget.ts'
import type { ClusterObserver } from '../observe/cluster.ts'
import { UserError } from '../system/user-error.ts'
import { calls } from './calls/table.ts'
import type { CallTable } from './common/call.ts'
import { type Asset, readAssets } from './server/assets.ts'
import { answerCall } from './server/calling.ts'
import { statusStream } from './server/stream.ts'

/** Serves a GET that is not for the page, such as `/metrics`. */
export type Endpoint = {
  /** It tells nothing about the data, so it needs no login. */
  isPublic: boolean
  serve(response: ServerResponse): void | Promise<void>
}

type Ports = {
  port: number
  observer: ClusterObserver
  client(): Client
  moreCalls?: CallTable
  endpointAt?(path: string): Endpoint | undefined
}

export async function openConsole({ port, observer, client, moreCalls, endpointAt }: Ports) {
  const table = { ...calls, ...moreCalls }
  const stream = statusStream(observer)
  const shareOf = sharedBudget()
  let assets: Promise<Map<string, Asset>> | undefined

  async function serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname } = new URL(request.url ?? '/', 'http://localhost')
    if (pathname === '/stream') return stream(response)
    const endpoint = endpointAt?.(pathname)
    if (endpoint !== undefined) return endpoint.serve(response)
    if (pathname.startsWith('/api/')) {
      const share = shareOf()
      const left = new AbortController()
      response.once('close', () => left.abort(share.release()))
      const user = { principal: 'User:ANONYMOUS', clientAddress: '/127.0.0.1' }
      const context = { observer, client: client(), user, signal: left.signal }
      const answer = await answerCall(table, pathname.slice(5), { request, share }, context)
      response.writeHead(200, { 'content-type': 'application/json' })
      return void response.end(JSON.stringify(answer ?? {}))
    }
    assets ??= readAssets()
    const asset = (await assets).get(pathname)
    if (asset === undefined) throw new HttpError(404, 'there is no such page')
    const policy = "default-src 'self'; img-src 'self' data:; frame-ancestors 'none'"
    response.writeHead(200, { 'content-type': asset.type, 'content-security-policy': policy })
    response.end(asset.bytes)
  }

  const server = createServer((request, response) => {
    serve(request, response).catch((why: Error) => {
      const isUsers = why instanceof UserError || why instanceof KafkaError
      const code = why instanceof KafkaError ? why.code : undefined
      response.writeHead(why instanceof HttpError ? why.status : isUsers ? 400 : 500)
      response.end(JSON.stringify({ message: why.message, code }))
    })
  })
  await once(server.listen(port, '127.0.0.1').unref(), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () => server.close().closeAllConnections(),
  }
}
