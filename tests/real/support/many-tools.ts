/** Runs Kafka's tools one after the other in one JVM, which ends with the test. */
import { join } from 'node:path'
import { javaArgs } from './kafka-tools.ts'
import { root, start } from './processes.ts'

/** @returns runs a class of `org.apache.kafka.tools`. Arguments must have no spaces. */
export function manyTools(): (type: string, ...args: string[]) => Promise<string[]> {
  const jvm = start('java', javaArgs(join(root, 'tests/real/clients/ManyTools.java'), []))
  let count = 0
  return async (type, ...args) => {
    const from = jvm.lines.length
    jvm.child.stdin?.write(`org.apache.kafka.tools.${type} ${args.join(' ')}\n`)
    await jvm.line(new RegExp(`^done ${++count}$`))
    return jvm.lines.slice(from, -1)
  }
}
