/** Reads a password without an argument, which the shell's history and `ps` would show. */
import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import { secretOf } from '../../runtime/config/file-text.ts'
import { decodeText } from '../../util/decode-text.ts'
import { printable } from '../../util/printable.ts'
import { UserError } from '../../util/user-error.ts'

const BYTES_MAX = 65_536

/** The option that names a variable with the password, and its value. */
type PasswordSource = { flag: string; variable: string | undefined }

async function typed(user: string): Promise<string> {
  // Readline edits the line as usual, but its echo goes nowhere.
  const output = new Writable({ write: (_chunk, _encoding, done) => done() })
  const reader = createInterface({ input: process.stdin, output, terminal: true, historySize: 0 })
  const entered = reader[Symbol.asyncIterator]()
  async function ask(prompt: string): Promise<string> {
    process.stderr.write(prompt)
    const { value, done } = await entered.next()
    process.stderr.write('\n')
    if (done) throw new UserError('no password was entered, so nothing has changed')
    return value
  }
  try {
    const password = await ask(`Password for ${printable(user)}: `)
    if (password !== (await ask('The same again: '))) throw new UserError('the passwords differ')
    return password
  } finally {
    reader.close()
  }
}

async function piped(): Promise<string> {
  let bytes = Buffer.alloc(0)
  for await (const chunk of process.stdin.readableEnded ? [] : process.stdin) {
    bytes = Buffer.concat([bytes, chunk])
    if (bytes.length > BYTES_MAX) throw new UserError('standard input is too long for a password')
  }
  const password = secretOf(decodeText(bytes, 'standard input'))
  if (/[\r\n]/.test(password)) {
    throw new UserError('standard input has several lines; give only the password')
  }
  return password
}

export async function passwordOf(
  user: string,
  { flag, variable }: PasswordSource,
): Promise<string> {
  if (variable !== undefined) {
    const password = process.env[variable]
    if (typeof password === 'string' && password !== '') return password
    // If the user typed `$PASSWORD`, the name is the password, so the message omits it.
    throw new UserError(
      `${flag} names no variable with a value; export it, and give its name without $`,
    )
  }
  const password = process.stdin.isTTY ? await typed(user) : await piped()
  if (password !== '') return password
  throw new UserError(`the password for ${user} is empty; type it, pipe it in, or use ${flag}`)
}
