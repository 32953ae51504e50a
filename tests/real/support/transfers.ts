/**
 * Clients that write lines continuously, and groups that read them at the same time. Each has the
 * settings of a careful user: acks=all, idempotent, and retries for longer than a node is down.
 */
import { join } from 'node:path'
import { type Kafka, Partitioners } from 'kafkajs'
import { eventually } from '../../support/hang.ts'
import { javaArgs, kcatProducer } from '../../support/kafka-tools.ts'
import { peersFolder } from '../../support/peers.ts'
import { endOf, type Program, root, start } from '../../support/processes.ts'

export type Topic = { bootstrap: string; kafka: Kafka; name: string; partitions: number }

export type Writer = {
  write(lines: string[]): Promise<void>
  /** Resolves when all lines are acknowledged. */
  finish(): Promise<void>
}

export type Group = {
  /**
   * All lines that the members received. Some are repeated where one member took over from another.
   */
  read(): string[]
  leave(): Promise<void>
}

/** Uses a program that sends the lines of its standard input. */
function fed(program: Program): Writer {
  return {
    async write(lines) {
      const input = program.child.stdin!
      if (input.write(lines.map((line) => `${line}\n`).join(''))) return
      await eventually(
        'the producer takes more',
        async () => input.writableNeedDrain,
        (full) => !full,
      )
    },
    async finish() {
      program.child.stdin!.end()
      const code = await endOf(program)
      if (code !== 0)
        throw new Error(`the producer ended with ${code}\n${program.errors.slice(-20).join('\n')}`)
    },
  }
}

/** Uses programs that print the lines that they read. */
function printing(members: Program[], leave: (member: Program) => void): Group {
  return {
    read: () => members.flatMap(({ lines }) => lines),
    async leave() {
      for (const member of members) leave(member)
      await Promise.all(members.map(endOf))
    },
  }
}

export const writers: Record<string, (topic: Topic) => Promise<Writer>> = {
  // Without -E, kcat ends when all its open connections are down at once, although it could open
  // others.
  kcat: async ({ bootstrap, name }) => fed(start('kcat', ['-E', ...kcatProducer(bootstrap, name)])),
  console: async ({ bootstrap, name }) =>
    fed(
      start(
        'java',
        javaArgs('org.apache.kafka.tools.ConsoleProducer', [
          ...['--bootstrap-server', bootstrap, '--topic', name],
          // By default, the producer gives up after three tries.
          ...['--message-send-max-retries', '2147483647', '--request-timeout-ms', '30000'],
          ...['--request-required-acks', 'all'],
        ]),
      ),
    ),
  /**
   * Sends to one partition at a time. KafkaJS loses the error of one broker if the send succeeds
   * after another broker took over its partition.
   */
  kafkajs: async ({ kafka, name, partitions }) => {
    const producer = kafka.producer({
      idempotent: true,
      retry: { retries: 100, initialRetryTime: 50, maxRetryTime: 500 },
      createPartitioner: Partitioners.DefaultPartitioner,
    })
    await producer.connect()
    let sends = 0
    return {
      async write(lines) {
        const partition = sends++ % partitions
        const messages = lines.map((value) => ({ value, partition }))
        await producer.send({ topic: name, messages, acks: -1 })
      },
      finish: () => producer.disconnect(),
    }
  },
}

const twice = [1, 2]

export const groups: Record<string, (topic: Topic, group: string) => Promise<Group>> = {
  kcat: async ({ bootstrap, name }, group) =>
    printing(
      twice.map(() =>
        start('kcat', [
          ...['-b', bootstrap, '-G', group, '-q', '-u'],
          ...['-X', 'auto.offset.reset=earliest', '-X', 'auto.commit.interval.ms=500', name],
        ]),
      ),
      ({ child }) => child.kill('SIGTERM'),
    ),
  console: async ({ bootstrap, name }, group) =>
    printing(
      twice.map(() =>
        start(
          'java',
          javaArgs('org.apache.kafka.tools.consumer.ConsoleConsumer', [
            ...['--bootstrap-server', bootstrap, '--topic', name],
            ...['--group', group, '--from-beginning'],
          ]),
        ),
      ),
      ({ child }) => child.kill('SIGTERM'),
    ),
  platformatic: async ({ bootstrap, name }, group) => {
    const script = join(root, 'tests/real/clients/platformatic_group.mjs')
    const file = join(peersFolder, 'node_modules/@platformatic/kafka/dist/index.js')
    return printing(
      twice.map(() => start(process.execPath, [script, file, bootstrap, name, group])),
      ({ child }) => child.stdin!.end(),
    )
  },
  kafkajs: async ({ kafka, name }, groupId) => {
    const lines: string[] = []
    const members = twice.map(() =>
      kafka.consumer({ groupId, retry: { retries: 100, maxRetryTime: 500 } }),
    )
    for (const member of members) {
      await member.connect()
      await member.subscribe({ topic: name, fromBeginning: true })
      await member.run({
        eachMessage: async ({ message }) => {
          lines.push(String(message.value))
        },
      })
    }
    return {
      read: () => lines,
      async leave() {
        for (const member of members) await member.disconnect()
      },
    }
  },
}
