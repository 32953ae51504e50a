/** One operation of the HTTP interface: what OpenAPI says of it, and what it does. */

import * as v from 'valibot'
import { type BodyBudget, smallBody } from '../../http/budget.ts'
import { offset } from '../../runtime/client/input/record-options.ts'
import {
  isObject,
  name,
  oneOf,
  type Shape,
  type ShapeFields,
  text,
  type ValuesOf,
  whole,
} from '../../util/shape.ts'
import {
  allControls,
  invoke,
  isOfNode,
  jsonParameters,
  type ListedControl,
} from '../cluster/all-controls.ts'
import type { Cluster } from '../cluster/type.ts'
import type { HttpMethod } from '../controls/control.ts'
import type { Fault } from '../faults/types.ts'
import { groupStates } from '../until/until.ts'

export type RouteContext = {
  cluster: Cluster
  /** The names by which programs may reach the port, besides addresses and `localhost`. */
  allowedHosts: readonly string[]
  /** A test may still read the count of a removed fault. */
  faults: Map<number, { fault: Fault; bytes: number; isRemoved: boolean }>
  /** Ids are never reused, so that a test cannot reach another test's fault. */
  faultsMade: number
  /** Resolves when all callers of `POST /turn` so far have disconnected. */
  turnsEnded?: Promise<unknown>
}

const pathFields = {
  topic: name('topic'),
  partition: whole(),
  group: name('group'),
  state: oneOf('state of groups', groupStates),
  records: offset(),
  node: whole(),
  fault: whole(),
}

type NamesIn<Path> = Path extends `${string}{${infer Name}}${infer Rest}`
  ? Name | NamesIn<Rest>
  : never

type Declaration<Path extends string, Query extends ShapeFields, Body extends ShapeFields> = {
  method: HttpMethod
  /** @example '/topics/{topic}/records' */
  path: Path
  summary: string
  query?: Query
  body?: Body
  /** Absent: enough for options, but not for records. */
  budget?: BodyBudget
  /** An example of the response; absent: `{}`. */
  returns?: object
  /**
   * Gets the checked fields of path, query and body together.
   *
   * @returns the response or a `Listing`, or a promise of them. Nothing becomes `{}`.
   */
  run(
    context: RouteContext,
    input: ValuesOf<Pick<typeof pathFields, NamesIn<Path> & keyof typeof pathFields>> &
      ValuesOf<Query> &
      ValuesOf<Body>,
  ): unknown
}

export type Route = Pick<
  Declaration<string, ShapeFields, ShapeFields>,
  'method' | 'path' | 'summary' | 'returns'
> & {
  fields: Record<'path' | 'query' | 'body', ShapeFields>
  budget: BodyBudget
  run(context: RouteContext, input: Record<string, unknown>): unknown
}

type None = Record<never, never>

export function defineRoute<
  Path extends string,
  Query extends ShapeFields = None,
  Body extends ShapeFields = None,
>(declared: Declaration<Path, Query, Body>): Route {
  const { query = {}, body = {}, budget = smallBody, run, ...rest } = declared
  const inPath = Object.entries(pathFields).filter(([each]) => rest.path.includes(`{${each}}`))
  const path = Object.fromEntries(inPath)
  return { ...rest, budget, fields: { path, query, body }, run: run as Route['run'] }
}

export const derivedRoutes = (): Route[] => allControls.filter((each) => each.route).map(routeOf)

function routeOf(control: ListedControl): Route {
  const { summary = '', returns = {}, response: respond } = control
  const [method, path] = String(control.route).split(' ') as [HttpMethod, string]
  const placeholders = Array.from(path.matchAll(/{(\w+)}/g), ([, each = '']) => each)
  const inPath = placeholders.slice(isOfNode(control.owner) ? 1 : 0)
  const others = jsonParameters(control).slice(inPath.length)
  const fields: ShapeFields = Object.assign(
    {},
    ...others.map(([name, shape]) => shape.fields ?? { [name]: shape }),
  )
  return defineRoute({
    method,
    path,
    summary,
    returns,
    [method === 'POST' ? 'body' : 'query']: fields,
    async run({ cluster }, input: Record<string, unknown>) {
      const pick = (names: ShapeFields) =>
        Object.fromEntries(Object.entries(input).filter(([name]) => Object.hasOwn(names, name)))
      const args = [
        ...inPath.map((name) => input[name]),
        ...others.map(([name, shape]) => (shape.fields ? pick(shape.fields) : input[name])),
      ]
      const result = await invoke(cluster, control, input['node'], args)
      return respond?.(result as never)
    },
  })
}

export const clientIdField = v.optional(text())

/** Counts the entries of a list or an object before they are checked. */
export function atMost<T>(most: number, what: string, list: Shape<T>): Shape<T> {
  const counted = v.custom<T>(
    (given) =>
      (Array.isArray(given) ? given : isObject(given) ? Object.keys(given) : []).length <= most,
    `give ${most} ${what} at most`,
  )
  return v.pipe(counted, list)
}
