/** Describes the machine and the software of a measurement. */
import { execFileSync } from 'node:child_process'
import { cpus, release, totalmem, type } from 'node:os'
import { kafkaVersion } from '../support/peers.ts'
import { natsServer, natsServerTuning } from './go-programs.ts'

export type Machine = {
  cpu: string
  cores: number
  memoryGb: number
  system: string
  node: string
  java: string
  nats: string
  kafka?: string
  /** The commit of Samsa. The oldest results lack it. */
  build?: string
}

/** The oldest results do not name their Kafka. */
export const kafkaOf = ({ kafka = '4.3.0' }: Machine): string => kafka

export const describeMachine = (): Machine => ({
  cpu: cpus()[0]?.model ?? 'unknown',
  cores: cpus().length,
  memoryGb: Math.round(totalmem() / 2 ** 30),
  system: `${type()} ${release()}`,
  node: process.version,
  java: firstLine('java', ['-version']),
  nats: `${firstLine(natsServer, ['--version'])} with ${natsServerTuning}`,
  kafka: kafkaVersion,
  build: `commit ${firstLine('git', ['rev-parse', '--short', 'HEAD'])}`,
})

function firstLine(program: string, args: string[]): string {
  try {
    // `java -version` prints to standard error.
    const text = execFileSync('sh', ['-c', `${[program, ...args].join(' ')} 2>&1`])
    return text.toString().split('\n')[0] ?? ''
  } catch {
    return 'not here'
  }
}
