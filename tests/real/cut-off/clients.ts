/**
 * Runs four client libraries with their default timeouts, and notes when they make progress.
 *
 * Each program has a producer, a group, and a copier that uses transactions. Its arguments are a topic with three
 * partitions, the two group ids and the transactional id. After each success it prints `ROLE PARTITION`.
 *
 * The copiers of KafkaJS and librdkafka keep their consumer after a failed transaction. These libraries do not repeat
 * a rejected LeaveGroup, so the next consumer would wait for the session of the last one, whatever the broker does.
 */
import { spawn } from 'node:child_process'
import { openSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Client } from '../../../runtime/client/client.ts'
import { createTopics } from '../../../runtime/client/topics.ts'
import { loggingJvmArgs } from '../../support/jvm.ts'
import { SMALL_MEMORY } from '../../support/launch/kafka.ts'
import { type Properties, writeProperties } from '../../support/launch/nodes.ts'
import { clientFolder } from '../../support/peers.ts'
import { root, run } from '../../support/processes.ts'

export const DEFAULT_LIBRARIES = ['java', 'librdkafka', 'franz-go', 'kafkajs'] as const
export const ROLES = ['producer', 'group', 'copier'] as const
const PARTITIONS = [0, 1, 2]

const sourceOf = (name: string) => join(root, 'tests/real/cut-off', name)
const topicOf = (library: string) => `defaults-${library}`

/** Needs the network, unless Go has cached the modules. */
export const buildDefaultClients = (dir: string) =>
  run('go', ['build', '-o', join(dir, 'defaults-go'), sourceOf('defaults.go')], {
    cwd: join(root, 'tests/bench/load'),
  })

export type DefaultClientOptions = {
  /** Has the built program, and gets the logs. */
  dir: string
  admin: Client
  /** `BROKERS`, and for TLS with a login also `CA_FILE` and `PASSWORD`. */
  env: Record<string, string>
  /** The same for Java. */
  java: Properties
  /** May choose another name, and with it the coordinator. */
  idOf?(kind: 'group' | 'transaction', name: string): Promise<string>
}

export type DefaultClients = Awaited<ReturnType<typeof startDefaultClients>>

export async function startDefaultClients(options: DefaultClientOptions) {
  const { dir, admin, idOf = async (_, name) => name } = options
  const topics = DEFAULT_LIBRARIES.map(topicOf).flatMap((name) => [name, `${name}-copy`])
  await createTopics(
    admin,
    topics.map((topic) => ({ topic, partitions: PARTITIONS.length })),
  )
  const commands = {
    java: [
      'java',
      ...SMALL_MEMORY,
      ...loggingJvmArgs(clientFolder('java_4'), sourceOf('Defaults.java')),
    ],
    librdkafka: ['python3', sourceOf('defaults.py')],
    'franz-go': [join(dir, 'defaults-go')],
    kafkajs: [process.execPath, sourceOf('defaults.js')],
  }
  const env = {
    ...process.env,
    ...options.env,
    JAVA_PROPERTIES: writeProperties(join(dir, 'defaults.properties'), options.java),
    PYTHONPATH: join(clientFolder('python'), 'packages'),
  }
  /** By `LIBRARY ROLE PARTITION`. */
  const successes = new Map<string, number[]>()

  async function start(library: keyof typeof commands) {
    const [command, ...args] = commands[library]
    const topic = topicOf(library)
    const groups = [await idOf('group', `${topic}-group`), await idOf('group', `${topic}-copier`)]
    const child = spawn(command!, [...args, topic, ...groups, await idOf('transaction', topic)], {
      env,
      stdio: ['ignore', 'pipe', openSync(join(dir, `${topic}.log`), 'a')],
    })
    for (const role of ROLES)
      for (const partition of PARTITIONS) successes.set(`${library} ${role} ${partition}`, [])
    createInterface(child.stdout!).on('line', (line) =>
      successes.get(`${library} ${line}`)?.push(Date.now()),
    )
    return child
  }

  const children = await Promise.all(DEFAULT_LIBRARIES.map(start))
  return {
    /** The libraries, roles and partitions without a success after that time. */
    stalledSince: (time: number): string[] =>
      [...successes].filter(([, times]) => (times.at(-1) ?? 0) < time).map(([name]) => name),
    /** The longest time without a success in some partition, in ms, by `LIBRARY ROLE`. */
    pausesSince(from: number): Map<string, number> {
      const pauses = new Map<string, number>()
      for (const [name, all] of successes) {
        const times = [from, ...all.filter((time) => time > from), Date.now()]
        const gaps = times.slice(1).map((time, at) => time - times[at]!)
        const role = name.replace(/ \d+$/, '')
        pauses.set(role, Math.max(pauses.get(role) ?? 0, ...gaps))
      }
      return pauses
    },
    stop(): void {
      for (const child of children) child.kill('SIGKILL')
    },
  }
}
