/** The load generator (Go, franz-go), started anew for each measurement. */
import { run } from '../real/support/processes.ts'
import { loadGenerator } from './go-programs.ts'

export type LoadAnswer = { failed: number; clientCpu: number } & Record<string, number>

/** @throws with the output of the generator, also if records failed */
export async function load(
  bootstrap: string,
  command: string,
  flags: Record<string, string | number>,
  { isUnlimited = false } = {},
): Promise<LoadAnswer> {
  const args = Object.entries(flags).flatMap(([name, value]) => [`-${name}`, String(value)])
  const lines = await run(loadGenerator, [command, '-b', bootstrap, ...args], { isUnlimited })
  const { why, ...answer } = JSON.parse(lines.at(-1)!) as LoadAnswer & { why?: string }
  if (answer.failed > 0) throw new Error(`${command}: ${answer.failed} records failed: ${why}`)
  return answer
}
