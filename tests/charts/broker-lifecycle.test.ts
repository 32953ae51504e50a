/**
 * Walks the broker lifecycle chart at its host. The test answers the host's requests to the
 * controller.
 */
import { isDeepStrictEqual } from 'node:util'
import { test } from 'uvu'
import type { AnyMachineSnapshot, EventObject } from 'xstate'
import { type BrokerLifecycle, hostBrokerLifecycle } from '../../actors/broker/lifecycle.ts'
import { layeredConfig } from '../../actors/config/layered-config.ts'
import { createImage } from '../../actors/metadata/create-image.ts'
import { type BrokerLifecycleEvent, brokerLifecycle } from '../../machines/broker-lifecycle.ts'
import { silentLogger } from '../../runtime/system/logging.ts'
import type { Api, Request } from '../../transport/protocol/api.ts'
import { errorCodes, KafkaError } from '../../transport/protocol/errors.ts'

import { fakeClock } from '../support/clock.ts'
import { listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { type Adapter, type World, walk } from './walk.ts'

const heartbeatIntervalMs = 2_000
const deadlineMs = 30_000

/** An unanswered request. The number is the token that its response must carry. */
type OpenRequest = {
  token: number
  api: string
  answer(response: object): void
  fail(why: Error): void
}

type BrokerWorld = World & {
  lifecycle: BrokerLifecycle
  asked: OpenRequest[]
  /** The open requests to brokers 2 and 3. */
  ofBrokers: Map<number, (response: object) => void>
  pass(ms: number): Promise<void>
}

async function world(): Promise<BrokerWorld> {
  const clock = fakeClock()
  const lines: string[] = []
  const asked: OpenRequest[] = []
  const ofBrokers: BrokerWorld['ofBrokers'] = new Map()
  const brokers = new Map([2, 3].map((id) => [id, { id, fenced: false, endpoints: [] }]))
  let sent = 0
  let halted: unknown
  const lifecycle = hostBrokerLifecycle({
    nodeId: 1,
    clusterId: 'cluster',
    incarnationId: 'incarnation',
    clock,
    config: layeredConfig(new Map([['broker.heartbeat.interval.ms', String(heartbeatIntervalMs)]])),
    log: silentLogger,
    controller: {
      call: (api: Api, _version: number, request: Request<Api>) => {
        const { wantFence, wantShutDown } = request as Record<string, unknown>
        const wants = api.name === 'BrokerHeartbeat' ? ` ${wantFence} ${wantShutDown}` : ''
        lines.push(`${api.name}${wants}`)
        const token = ++sent
        return new Promise((answer, fail) => asked.push({ token, api: api.name, answer, fail }))
      },
    } as never,
    link: {
      call: (_api: Api, _version: number, to: number) =>
        new Promise((respond) => ofBrokers.set(to, respond)),
    } as never,
    askListener: async () => undefined,
    onLostBrokers() {},
    image: () => Object.assign(createImage(), { brokers: () => brokers }),
    endpoints: () => [],
    features: [],
    directories: () => [],
    previousBrokerEpoch: () => -1,
    halt: (why) => {
      halted = why
    },
    giveUp: () => lines.push('gives up'),
  })
  lifecycle.start()
  return {
    lifecycle,
    asked,
    ofBrokers,
    pass: (ms) => clock.advance(ms),
    take: () => lines.splice(0),
    settle: () => clock.advance(0),
    tick: () => clock.step(),
    halted: () => halted,
    close: () => lifecycle.abandon(),
  }
}

/** Request numbers depend on the path. It only matters whether a newer request has followed. */
type Planned = BrokerLifecycleEvent & { isLate?: boolean }

const isEqual = (a: object, b: object): boolean =>
  Object.entries(a).every(([name, value]) =>
    isDeepStrictEqual((b as Record<string, unknown>)[name], value),
  )

const contextOf = ({ context }: AnyMachineSnapshot): { sent: number; ready: boolean } => context

/**
 * One request is open at a time, except for heartbeats: news do not wait for the last one's response.
 */
function isOpen({ value }: AnyMachineSnapshot, type: string, isLate: boolean): boolean {
  const isBeat = type === 'BrokerHeartbeat' || type === 'heartbeatFailed'
  if (isLate) return isBeat && value.running === 'heartbeating'
  const unconfirmed = value.running?.unconfirmed
  if (unconfirmed === 'alone') return type === 'ApiVersions' || type === 'heartbeatFailed'
  if (isBeat) return unconfirmed !== undefined || Object.values(value).includes('heartbeating')
  return type !== 'ApiVersions' && value.starting === 'registering'
}

/** The other brokers are asked only after the first timeout. */
const surveysIn = ({ value }: AnyMachineSnapshot) =>
  value.running?.unconfirmed === undefined
    ? [{ lostBrokers: [], isReplaced: false, hasResponses: false }]
    : [[], [3], [2, 3]].map((lostBrokers) => ({
        lostBrokers,
        isReplaced: false,
        hasResponses: lostBrokers.length < 2,
      }))

async function timeOut(on: BrokerWorld, open: OpenRequest, lostBrokers: readonly number[]) {
  await on.pass(0)
  for (const [id, respond] of on.ofBrokers)
    if (!lostBrokers.includes(id)) respond({ errorCode: 0, brokers: [{ brokerId: 1 }] })
  await on.pass(0)
  open.fail(new KafkaError('REQUEST_TIMED_OUT', 'no controller'))
}

const adapter: Adapter<BrokerWorld> = {
  name: 'a broker',
  machine: brokerLifecycle,
  input: { heartbeatIntervalMs, registrationTimeoutMs: 60_000 },
  open: world,
  differs: ({ ready }: { ready: boolean }) => ready,
  events(snapshot) {
    const { sent } = contextOf(snapshot)
    const both = [true, false]
    const responses = [false, true].flatMap((isLate) => {
      const token = isLate ? sent - 1 : sent
      return [
        { type: 'BrokerRegistration', token, brokerEpoch: 7 },
        { type: 'registrationFailed', token },
        ...both.flatMap((isCaughtUp) =>
          both.flatMap((isFenced) =>
            both.map((shouldShutDown) => ({
              type: 'BrokerHeartbeat',
              token,
              isCaughtUp,
              isFenced,
              shouldShutDown,
            })),
          ),
        ),
        ...both.map((staleBrokerEpoch) => ({ type: 'heartbeatFailed', token, staleBrokerEpoch })),
        ...(isLate ? [] : surveysIn(snapshot)).map((survey) => ({
          type: 'heartbeatFailed',
          token,
          staleBrokerEpoch: false,
          survey,
        })),
        { type: 'ApiVersions', token },
      ].map((response) => ({ ...response, isLate }))
    })
    return [
      ...responses.filter(({ type, isLate }) => isOpen(snapshot, type, isLate)),
      { type: 'readyToUnfence' },
      { type: 'newsForController' },
      { type: 'shutdown', deadlineMs },
    ] as EventObject[]
  },
  isSame(planned: Planned, heard, before) {
    const { isLate, ...event } = planned
    if (isLate === undefined) return isEqual(event, heard)
    const { token } = heard as unknown as { token: number }
    if (!isLate && token !== contextOf(before).sent) return false
    return isEqual({ ...event, token }, heard)
  },
  async cause(on, event: Planned, before) {
    const { lifecycle, asked } = on
    if (event.type === 'readyToUnfence') return lifecycle.readyToUnfence()
    if (event.type === 'newsForController') return lifecycle.heartbeatNow()
    if (event.type === 'shutdown') return void lifecycle.shutdown(event.deadlineMs)
    const { sent } = contextOf(before)
    const open = asked.find((each) => each.token === sent)
    if (event.isLate) lifecycle.heartbeatNow()
    if (open === undefined) return
    asked.splice(asked.indexOf(open), 1)
    const error =
      event.type === 'heartbeatFailed' && event.staleBrokerEpoch
        ? 'STALE_BROKER_EPOCH'
        : event.type === 'BrokerRegistration' || event.type === 'BrokerHeartbeat'
          ? 'NONE'
          : 'BROKER_NOT_AVAILABLE'
    const survey = event.type === 'heartbeatFailed' ? event.survey : undefined
    if (survey) await timeOut(on, open, survey.lostBrokers)
    else if (open.api === 'ApiVersions' && event.type !== 'ApiVersions') open.fail(new Error(error))
    else open.answer({ ...event, errorCode: errorCodes[error] })
    await on.pass(0)
  },
  effect(_, { type, params }) {
    if (type === 'sendRegistration') return { now: ['BrokerRegistration'] }
    if (type === 'pingController') return { now: ['ApiVersions'] }
    if (type === 'reportUnregistered') return { now: ['gives up'] }
    if (type !== 'sendHeartbeat') return {}
    const { wantFence, wantShutDown } = params as { wantFence: boolean; wantShutDown: boolean }
    return { now: [`BrokerHeartbeat ${wantFence} ${wantShutDown}`] }
  },
}

listenToGuards(brokerLifecycle)

test('the broker lifecycle takes every planned path of its chart', async () => {
  const coverage = coverageOf('broker lifecycle', brokerLifecycle, {
    'brokerLifecycle ApiVersions':
      'a ping is late only after a shutdown, and no plan remembers that one is open',
  })
  await walk(brokerLifecycle, adapter, coverage)
  coverage.report()
})

test.run()
