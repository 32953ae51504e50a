/** Finds the active controller, and gets its migration report. */

import { firstResponse, NobodyResponds } from '../../runtime/client/first-response.ts'
import { type ConnectionPool, createPool, isRetriableError } from '../../runtime/client/pool.ts'
import type { Security } from '../../runtime/client/security.ts'
import {
  type DescribedMigration,
  isOfActive,
  reportOf,
} from '../../runtime/observe/migration/report.ts'
import type { MigrationReport } from '../../runtime/observe/model/migration.ts'
import { systemClock as clock } from '../../runtime/system/clock.ts'
import { systemRandom as random } from '../../runtime/system/random.ts'
import { Metadata } from '../../transport/messages/03-metadata.ts'
import { ApiVersions } from '../../transport/messages/18-api-versions.ts'
import { DescribeMigration } from '../../transport/messages/describe-migration.ts'
import { errorName, KafkaError } from '../../transport/protocol/errors.ts'
import { dialTcp } from '../../transport/tcp/dial.ts'
import type { Address } from '../../transport/tcp/socket.ts'
import { UserError } from '../../util/user-error.ts'

/** The controllers may be starting, so a command that waits retries. */
export class NoControllerResponds extends UserError {}

const REQUEST_TIMEOUT_MS = 5_000
const SILENCE_MS = 500

const hostAndPort = ({ host, port }: Address): string => `${host}:${port}`

async function describeAt(pool: ConnectionPool, address: Address): Promise<DescribedMigration> {
  const connection = pool.at(address)
  const response = await connection.send(DescribeMigration, {}).catch(async (why: unknown) => {
    if (!(why instanceof KafkaError) || why.code !== 'UNSUPPORTED_VERSION') throw why
    const { apiKeys } = await connection.send(ApiVersions, {}, { upTo: 0 })
    const reason = apiKeys.some(({ apiKey }) => apiKey === Metadata.key)
      ? "is a broker's listener; give the address of a controller, as in controller.quorum.voters"
      : 'is a controller of Apache Kafka, which cannot tell the status; Kafka has it in the metric ZkMigrationState'
    throw new UserError(`${hostAndPort(address)} ${reason}`)
  })
  if (response.errorCode === 0) return response
  const code = errorName(response.errorCode)
  const isDenied = code === 'CLUSTER_AUTHORIZATION_FAILED'
  const reason = isDenied ? 'the user needs Describe on the cluster' : response.errorMessage
  throw new KafkaError(code, `${hostAndPort(address)}: ${reason ?? code}`)
}

export function openControllers(bootstrap: readonly Address[], security: Security = {}) {
  const { dial = dialTcp, credentials } = security
  const pool = createPool({
    clock,
    random,
    dial,
    credentials,
    clientId: 'samsa-cli',
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
  })
  /** The last controller that responded, and the voters that it named. */
  let known: Address[] = []

  async function queryAt(address: Address) {
    return { address, answer: await describeAt(pool, address) }
  }

  async function queryAny() {
    const all = new Map([...known, ...bootstrap].map((address) => [hostAndPort(address), address]))
    // A quorum may mix Kafka and Samsa controllers, so one error is not final.
    const isFinal = (why: unknown) => !isRetriableError(why) && !(why instanceof UserError)
    const timeouts = { timers: clock, silenceMs: SILENCE_MS, isFinal }
    return firstResponse([...all.values()], queryAt, timeouts).catch((why: unknown) => {
      if (!(why instanceof NobodyResponds)) throw why
      const rejection = why.failures.find((each) => each instanceof UserError)
      if (rejection !== undefined && known.length === 0) throw rejection
      const message = why.message.replace('no broker', 'no controller')
      const advice = message.includes('; ') ? '' : '; start the controllers, or correct the address'
      throw new NoControllerResponds(message.replaceAll('the broker', 'the node') + advice)
    })
  }

  return {
    /** @throws UserError, or KafkaError if authentication or authorization fails */
    async report(): Promise<MigrationReport> {
      const { address, answer } = await queryAny()
      const voters = answer.voters.filter(({ port }) => port > 0)
      known = [address, ...voters]
      if (isOfActive(answer)) return reportOf(answer)
      const active = voters.find(({ id }) => id === answer.activeControllerId)
      if (active === undefined) return reportOf(answer, 'its address is unknown')
      try {
        const second = await describeAt(pool, active)
        known = [active, ...known]
        return reportOf(second)
      } catch (why) {
        if (!(why instanceof KafkaError || why instanceof UserError)) throw why
        return reportOf(answer, why.message)
      }
    },
    close: pool.close,
  }
}

export type ControllerClient = ReturnType<typeof openControllers>
