/** A Schema Registry without HTTP: its state, its log, and its request handler. */

import { SCHEMAS_TOPIC } from '../actors/metadata/topic-names.ts'
import type { Requester } from '../actors/security/authorizer/authorization.ts'
import type { RegistryRequest, RegistryResponse } from '../runtime/client/registry/rest.ts'
import { parserOf } from '../runtime/schema-formats/parsers.ts'
import { errorMessage } from '../util/error-message.ts'
import { isObject } from '../util/shape.ts'
import type { Timer } from '../util/timers.ts'
import { subjectAccessOf } from './decisions/authorization.ts'
import { contentsOf, type RegistryContents, removalOfSome } from './decisions/delete.ts'
import { createParser } from './decisions/parser.ts'
import { SchemaLogError } from './log/failure.ts'
import { openSchemaLog, type SchemaLogPorts } from './log/schema-log.ts'
import { RegistryError, registryErrorResponse, rejectCall } from './model/errors.ts'
import type { RegistryCall } from './routes/call.ts'
import { routeOf } from './routes/router.ts'
import {
  applySchemaRecord,
  clearState,
  createRegistryState,
  keepIds,
  lostIdRecords,
} from './state/state.ts'

export type RegistryPorts = SchemaLogPorts & {
  clusterId?: string
  validatesNewSchemas?: boolean
  /** No other registry writes to the topic, so the state stays current while the topic cannot be read. */
  isOnlyWriter?: boolean
  /** The simulation brings parsers that are loaded already, since an import takes real time. */
  parserOf?: typeof parserOf
}

type Caller = {
  /** Absent: the request may do everything. */
  user?: Requester | undefined
  /** Reads go on with a remembered login while the brokers are slow. A change waits for their response. */
  isConfirmed?(): Promise<boolean>
  /** @default true */
  takesNewFields?: boolean
}

export type SchemaRegistry = {
  ask(request: RegistryRequest, asker?: Caller): Promise<RegistryResponse>
  /** Creates `_schemas` if it is missing, and reads it. @throws SchemaLogError */
  caughtUp(): Promise<void>
  /** If `_schemas` exists, reads it and reserves its ids, without waiting for a request. */
  readInBackground(): void
  /** Lets the current ids resolve in this registry, also after `clear`. */
  keepIds(): void
  /** Deletes all subjects and settings. @throws SchemaLogError */
  clear(kept?: RegistryContents): Promise<void>
  contents(): RegistryContents
  close(): void
}

/** After this long without a response from `_schemas`, a read may use the state as it is. */
const PATIENCE_MS = 1_000
const RESERVE_AGAIN_MS = 10_000

function openStore(ports: RegistryPorts) {
  const { isOnlyWriter = false, clock = ports.client.clock } = ports
  let wasDeleted = false
  const state = createRegistryState(({ id, subject }) => {
    if (wasDeleted)
      ports.log.error(
        { id, subject },
        `the id ${id} now names another schema than before _schemas was deleted; older records with this id are decoded wrongly`,
      )
  })
  let isStoring = false
  let isReserving = false
  let retry: Timer | undefined
  let hasWarned = false
  let isClosed = false
  let isComplete = false
  const log = openSchemaLog({
    ...ports,
    apply: (key, value) => applySchemaRecord(state, { key, value }),
    hasIds: () => state.storedIds.size > 0,
    clear(isDeleted) {
      if (isDeleted) keepIds(state)
      wasDeleted ||= isDeleted
      isComplete = false
      clearState(state)
    },
  })

  /** No request waits for this, because reads must go on while the topic takes no records. */
  function storeHighestIds(): void {
    if (isStoring || lostIdRecords(state).length === 0) return
    isStoring = true
    log
      .write(() => ({ records: lostIdRecords(state), result: undefined }))
      .catch((err) =>
        ports.log.warn(
          { err },
          'the highest schema id is not stored; the next request tries again',
        ),
      )
      .finally(() => {
        isStoring = false
      })
  }

  /** Earlier releases, other registries and copies of the topic have stored ids without a reservation. */
  function reserveStoredIds(): void {
    const highest = Math.max(0, ...state.highestIds.values())
    if (highest === 0 || isReserving || retry !== undefined) return
    isReserving = true
    // With the next id, so that a registration seldom has to wait for the controller.
    log.ids
      .reserve(highest + 1)
      .catch(tryAgainLater)
      .finally(() => {
        isReserving = false
      })
  }

  function tryAgainLater(err: unknown): void {
    if (isClosed || retry !== undefined) return
    const message = 'the ids of the stored schemas are not reserved yet; the registry keeps trying'
    if (!hasWarned) ports.log.warn({ err }, message)
    hasWarned = true
    retry = clock.setTimeout(() => {
      retry = undefined
      readInBackground()
    }, RESERVE_AGAIN_MS)
  }

  function readInBackground(): void {
    if (ports.image()?.topicByName(SCHEMAS_TOPIC)) caughtUp().catch(tryAgainLater)
  }

  async function caughtUp(): Promise<void> {
    await log.caughtUp()
    isComplete = true
    storeHighestIds()
    reserveStoredIds()
  }

  const read: RegistryCall['read'] = async (look, isLasting = false) => {
    const reading = caughtUp()
    let timer: Timer | undefined
    const isLate = await new Promise<boolean>((resolve, reject) => {
      reading.then(() => resolve(false), reject)
      if (isOnlyWriter || isLasting) timer = clock.setTimeout(() => resolve(true), PATIENCE_MS)
    }).finally(() => timer && clock.clearTimeout(timer))
    if (!isLate || (isOnlyWriter && isComplete)) return look()
    const again = () => reading.then(look)
    // The old state may lack the requested schema.
    return isLasting ? Promise.resolve().then(look).catch(again) : again()
  }

  const write: RegistryCall['write'] = (decide) =>
    log.write(async () => decide()).finally(storeHighestIds)
  const parse = createParser(state, { clock, parserOf: ports.parserOf ?? parserOf })
  function close(): void {
    isClosed = true
    if (retry !== undefined) clock.clearTimeout(retry)
    log.close()
  }
  return { state, ids: log.ids, parse, read, write, caughtUp, readInBackground, close }
}

export function createRegistry(ports: RegistryPorts): SchemaRegistry {
  const { caughtUp, readInBackground, close, ...store } = openStore(ports)
  const { state } = store
  const { clusterId, validatesNewSchemas } = ports

  async function respond(request: RegistryRequest, asker: Caller) {
    const { user, isConfirmed, takesNewFields = true } = asker
    const { handle, ...route } = routeOf(request)
    const { body = {} } = request
    if (!isObject(body)) rejectCall('BAD_REQUEST', 'The body must be a JSON object.')
    const rights = subjectAccessOf(state, user)
    const write: RegistryCall['write'] = async (decide) => {
      if (isConfirmed && !(await isConfirmed()))
        rejectCall('UNAUTHORIZED', 'The brokers no longer accept these credentials.')
      return store.write(decide)
    }
    const result = await handle({
      ...store,
      ...route,
      write,
      body,
      access: rights,
      clusterId,
      validatesNewSchemas,
      takesNewFields,
    })
    if (result === undefined) return { status: 204, body: undefined }
    // A caller in this process must not be able to change the state through the response.
    return { status: 200, body: JSON.parse(JSON.stringify(result)) }
  }

  return {
    ask: (request, asker = {}) =>
      respond(request, asker).catch((err: unknown) => {
        if (err instanceof RegistryError || err instanceof SchemaLogError) {
          return registryErrorResponse(err.code, err.message)
        }
        ports.log.error({ err, path: request.path }, 'a request to the Schema Registry has failed')
        return registryErrorResponse(500, errorMessage(err))
      }),
    caughtUp,
    readInBackground,
    keepIds: () => keepIds(state),
    contents: () => contentsOf(state),
    async clear(kept = new Map()) {
      for (let isDone = false; !isDone;)
        isDone = await store.write(() => removalOfSome(state, kept))
    },
    close,
  }
}
