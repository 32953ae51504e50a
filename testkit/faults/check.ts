/** Rejects faults that no request can match, and effects that no client would see. */
import { match } from 'ts-pattern'
import * as v from 'valibot'
import { brokerTable } from '../../actors/apis/tables/broker.ts'
import { fieldsThatName } from '../../runtime/observe/decode/subjects.ts'
import type { Api } from '../../transport/protocol/api.ts'
import { type FieldNode, nodeOf, type Struct } from '../../transport/protocol/schema.ts'
import { check, flag, list, options, type Shape, satisfying, text } from '../../util/shape.ts'
import { UserError } from '../../util/user-error.ts'
import { effectFields, type FaultEffect, type FaultMatch } from './types.ts'

function reject(why: string): never {
  throw new UserError(`fault: ${why}`)
}

const structShape = (struct: Struct): Shape =>
  options(
    Object.fromEntries(
      Object.entries(struct).map(([name, field]) => [name, v.optional(fieldShape(nodeOf(field)))]),
    ),
    { what: 'field' },
  )

const fieldShape = (node: FieldNode): Shape =>
  Number.isFinite(node.nullableFrom) ? v.nullable(valueShape(node)) : valueShape(node)

function valueShape(node: FieldNode): Shape {
  if (node.type === 'struct') return structShape(node.fields)
  if (node.type === 'array') return list(fieldShape(node.of), 'a list')
  return match(node.type)
    .returnType<Shape>()
    .with('boolean', () => flag())
    .with('string', 'uuid', 'hash64', () => text())
    .with('bytes', 'records', () => satisfying('a Buffer', Buffer.isBuffer))
    .with('float64', () => satisfying('a number', Number.isFinite))
    .with('int8', 'int16', 'uint16', 'int32', 'uint32', 'int64', 'millis', () =>
      satisfying('a number', Number.isInteger),
    )
    .exhaustive()
}

/** If the fault is for several APIs, each response gets only the fields that its API has. */
function checkResponse(response: object, apis: readonly Api[]): void {
  const all: Struct = Object.assign({}, ...apis.map(({ response }) => response.struct))
  for (const [name, value] of Object.entries(response)) {
    const structs = apis.map(({ response }) => response.struct).filter((each) => name in each)
    for (const struct of structs.length > 0 ? structs : [all]) {
      check(structShape(struct), { [name]: value }, 'fault: effect.answer')
    }
  }
}

function checkEffect(effect: FaultEffect): void {
  const given = Object.entries(effect).flatMap(([name, value]) =>
    value === undefined || value === false ? [] : [name],
  )
  if (given.every((name) => name === 'after')) {
    const all = Object.keys(effectFields()).filter((name) => name !== 'after')
    reject(`this fault does nothing; give ${all.join(', ')}`)
  }
  const { disconnect, silent } = effect
  const ofResponse = ['answer', 'throttleMs']
  const [cause, prevented] = disconnect
    ? [
        `disconnect: '${disconnect}'`,
        [
          ...ofResponse,
          'silent',
          ...(disconnect === 'before' ? ['error', 'httpError', 'after'] : []),
        ],
      ]
    : ['silent', silent ? ofResponse : []]
  const lost = given.find((name) => prevented.includes(name))
  if (lost !== undefined)
    reject(`${lost} has no effect together with ${cause}; leave one of them out`)
}

/** Whether a field has a meaning in a fault of the Schema Registry. */
const isForRegistry: Record<keyof FaultMatch | keyof FaultEffect, boolean> = {
  ...{ registry: true, times: true, nth: true, chance: true },
  ...{ api: false, topic: false, partition: false, group: false, clientId: false },
  ...{ transactionalId: false, node: false, when: false },
  ...{ httpError: true, disconnect: true, hold: true, delayMs: true, silent: true, after: true },
  ...{ error: false, throttleMs: false, answer: false },
}

function checkForRegistry(match: FaultMatch, effect: FaultEffect): void {
  for (const [name, value] of Object.entries({ ...match, ...effect })) {
    if (value === undefined || isForRegistry[name as keyof typeof isForRegistry]) continue
    const advice = name === 'error' ? 'use httpError' : 'leave it out'
    reject(`${name} has no meaning together with registry; ${advice}`)
  }
}

/** Call it with fields that have the right types. @throws UserError that names the field */
export function checkFault(match: FaultMatch, effect: FaultEffect): void {
  const { partition, topic } = match
  if (partition !== undefined && topic === undefined) {
    reject(`partition: ${partition}: name its topic, too`)
  }
  checkEffect(effect)
  if (match.registry === undefined) checkForBrokers(match, effect)
  else checkForRegistry(match, effect)
}

function checkForBrokers(match: FaultMatch, effect: FaultEffect): void {
  const { api } = match
  if (effect.httpError !== undefined) {
    reject('httpError is for the Schema Registry; add registry: true to the match, or use error')
  }
  const names: readonly string[] | undefined = api && [api].flat()
  const apis = Array.from(brokerTable.values(), (handler) => handler.api).filter(
    ({ name }) => names?.includes(name) ?? true,
  )
  if (apis.length === 0) reject('api: name one at least, or leave it out for all')
  const named = names?.join(' and ')
  for (const filter of ['topic', 'group', 'transactionalId'] as const) {
    const mayFit = ({ request }: Api) =>
      fieldsThatName[filter].some((name) => name in request.struct)
    if (match[filter] === undefined || apis.some(mayFit)) continue
    reject(`a fault cannot choose requests of ${named} by ${filter}; use clientId or when`)
  }
  const mayThrottle = apis.some(({ response }) => 'throttleTimeMs' in response.struct)
  if (effect.throttleMs !== undefined && !mayThrottle) {
    reject(`throttleMs: responses of ${named} cannot tell a client to pause; use delayMs`)
  }
  if (typeof effect.answer === 'object') checkResponse(effect.answer, apis)
}
