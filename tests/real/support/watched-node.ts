/**
 * A node in a process with a small heap, and a client that asks it all the time. The wait of that
 * client is measured in CPU time of the node's thread, so other work on the machine does not count.
 */
import { readFileSync } from 'node:fs'
import { STANDARD_AUTHORIZER } from '../../../runtime/config/authorizer.ts'
import { type Api, encodeRequest, framed, type Request } from '../../../transport/protocol/api.ts'
import { ApiVersions } from '../../../transport/schemas/18-api-versions.ts'
import { sleep, within } from '../../support/hang.ts'
import { freePorts } from '../../support/ports.ts'
import { samsaArgs } from '../../support/samsa.ts'
import { client } from '../../unit/actors/connection/support.ts'
import { requestOf } from '../../unit/actors/security/authorizer/requests.ts'
import { last, start } from './processes.ts'

export type WatchedNode = Awaited<ReturnType<typeof startWatched>>

export const frameOf = (api: Api, version: number, request: Request<Api>): Buffer =>
  Buffer.concat(framed(encodeRequest(api, version, { correlationId: 1, clientId: 'a' }, request)))

/** Linux counts CPU time in hundredths of a second. */
const TICK_MS = 10

export async function startWatched() {
  const [broker = 0, controller = 0] = await freePorts(2)
  const config = {
    listeners: `PLAINTEXT://127.0.0.1:${broker},CONTROLLER://127.0.0.1:${controller}`,
    'authorizer.class.name': STANDARD_AUTHORIZER,
    'allow.everyone.if.no.acl.found': true,
    'group.initial.rebalance.delay.ms': 0,
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.num.partitions': 1,
    'share.coordinator.state.topic.num.partitions': 1,
  }
  const program = last(
    start(process.execPath, [
      ...['--max-old-space-size=256', ...samsaArgs, 'start', '--ephemeral', '--brokers', '1'],
      ...Object.entries(config).flatMap(([name, value]) => ['--config', `${name}=${value}`]),
    ]),
  )
  await program.line(/^ready/)
  const { pid } = program.child
  function cpuMs(): number {
    const fields = readFileSync(`/proc/${pid}/task/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ')
    return (Number(fields[11]) + Number(fields[12])) * TICK_MS
  }
  const other = await client(broker)
  const question = frameOf(ApiVersions, 0, requestOf(ApiVersions, 0, {}))

  async function askOther(): Promise<number> {
    const before = cpuMs()
    other.raw(question)
    if ((await other.next()) !== 'closed') return cpuMs() - before
    await program.exited
    throw new Error(`the node has ended:\n${program.errors.slice(-40).join('\n').slice(0, 4_000)}`)
  }

  return {
    ports: { broker, controller },
    program,
    cpuMs,
    /** Sends bytes on a new connection. @returns the answers, and the longest wait of the other client */
    async send(port: number, bytes: Buffer, count = 1) {
      const sender = await client(port)
      const answers: (Buffer | 'closed')[] = []
      sender.raw(bytes)
      const reading = (async () => {
        while (answers.length < count) answers.push(await sender.next())
      })()
      const all = within('an answer or a close', reading)
      let waitedMs = 0
      do {
        await Promise.race([all, sleep(20)])
        waitedMs = Math.max(waitedMs, await askOther())
      } while (answers.length < count)
      sender.socket.destroy()
      return { answers, waitedMs: Math.max(waitedMs, await askOther()) }
    },
    async stop() {
      other.socket.destroy()
      await program.stop()
    },
  }
}
