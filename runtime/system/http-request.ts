/** Sends an HTTP request. Its own agent keeps `NODE_USE_ENV_PROXY` from proxying 127.0.0.1. */

import type { Agent, IncomingMessage } from 'node:http'
import type { RequestOptions } from 'node:https'
import { isLoopback } from '../../util/ip-addresses.ts'

type Options = RequestOptions & {
  body?: string | undefined
  /** Bypasses a proxy also for another machine. */
  isDirect?: boolean | undefined
}

/** The settings of Node's global agents. */
const POOLING = { keepAlive: true, timeout: 5_000 }
const directAgents: Record<string, Agent> = {}

export const isOnThisMachine = ({ hostname }: URL): boolean =>
  isLoopback(hostname) || /^((.+\.)?localhost\.?|0\.0\.0\.0|\[::\])$/.test(hostname)

/** It follows no redirect. The caller reads or destroys the response. */
export async function sendHttp(url: URL, { body, isDirect, ...options }: Options) {
  const { protocol, href } = url
  const http = await (protocol === 'https:' ? import('node:https') : import('node:http'))
  directAgents[protocol] ??= new http.Agent(POOLING)
  const agent = isDirect || isOnThisMachine(url) ? directAgents[protocol] : undefined
  return new Promise<IncomingMessage>((resolve, reject) => {
    const request = http.request(href, { ...options, agent }, resolve)
    request.on('error', reject).end(body)
  })
}

/** To append to the error of a request that a proxy may have taken. The variable's value may hold a password. */
export function proxyAdvice(url: URL): string {
  const { env, execArgv } = process
  const isOn =
    env['NODE_USE_ENV_PROXY'] === '1' ||
    [...execArgv, env['NODE_OPTIONS']].join().includes('--use-env-proxy')
  const name = `${url.protocol.slice(0, -1)}_proxy`
  const variable = [name, name.toUpperCase()].find((each) => env[each])
  if (!isOn || variable === undefined || isOnThisMachine(url)) return ''
  return `; requests go to the proxy of ${variable}, unless NO_PROXY names ${url.hostname}`
}
