/**
 * The loop that every Node program of the client matrix shares: it reads commands as JSON lines from
 * standard input and prints answers and events as JSON lines. `../client.ts` sends the commands.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

export const bootstrap = process.argv[2]
/** The hang limit of the tests, in place of each timeout. */
export const hangMs = Number(process.env.SAMSA_WAIT_TIMEOUT_MS)

/** A package that `tests/support/peers/` installed outside the project; NODE_PATH names its folder. */
export function peer(name) {
  const about = join(process.env.NODE_PATH, name, 'package.json')
  const { version } = JSON.parse(readFileSync(about, 'utf8'))
  return { ...createRequire(import.meta.url)(name), version }
}

export const print = (line) => console.log(JSON.stringify(line))

export const textOf = (bytes) => (bytes === null || bytes === undefined ? null : String(bytes))

/**
 * @param about describes the client: `client`, `codecs`, `lacks`, `idempotent`
 * @param commands by name; each gets the command's line and resolves with the answer
 * @param close closes all clients when standard input closes
 */
export function serve(about, commands, close) {
  const lines = createInterface({ input: process.stdin })
  lines.on('line', async (line) => {
    const { id, do: name, ...command } = JSON.parse(line)
    try {
      print({ id, answer: (await commands[name](command)) ?? {} })
    } catch (error) {
      print({ id, answer: { error: String(error?.stack ?? error) } })
    }
  })
  lines.on('close', async () => {
    await close()
    process.exit(0)
  })
  print(about)
}
