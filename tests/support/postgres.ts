/** A PostgreSQL server on loopback, in a temporary directory. It needs the peer `postgresql`. */
import { execFile, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { chownSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createAuthority } from './certificates.ts'
import { temporaryFolder } from './folders.ts'
import { until, within } from './hang.ts'
import { postgresPrograms } from './peers.ts'
import { freePort } from './ports.ts'

const run = promisify(execFile)
const NOBODY = { uid: 65_534, gid: 65_534 }

export async function startPostgres({ hasTls = false } = {}) {
  const program = (name: string) => join(postgresPrograms()!, name)
  const port = await freePort()
  const password = randomUUID()
  const cwd = temporaryFolder()
  const passwordFile = join(cwd, 'password')
  writeFileSync(passwordFile, password)
  // PostgreSQL refuses to run as root.
  const user = process.getuid?.() === 0 ? NOBODY : undefined
  if (user) for (const path of [cwd, passwordFile]) chownSync(path, user.uid, user.gid)
  const options = { cwd, env: { ...process.env, LC_ALL: 'C', PGDATA: 'data' }, ...user }

  const login = ['--username=postgres', '--auth=scram-sha-256', `--pwfile=${passwordFile}`]
  await run(program('initdb'), [...login, '--no-sync'], options)
  const address = ['--listen_addresses=127.0.0.1', `--port=${port}`, '--unix_socket_directories=']
  if (hasTls) {
    const authority = createAuthority()
    const { keyFile, certFile } = authority.issue('DNS:localhost')
    for (const [name, file] of Object.entries({ 'server.key': keyFile, 'server.crt': certFile })) {
      writeFileSync(join(cwd, 'data', name), readFileSync(file), { mode: 0o600 })
      if (user) chownSync(join(cwd, 'data', name), user.uid, user.gid)
    }
    authority.remove()
  }
  const server = spawn(program('postgres'), [...address, '--fsync=off', `--ssl=${hasTls}`], options)
  const closed = once(server, 'close')
  // After SIGKILL, its shared memory would stay allocated.
  const quit = () => server.kill('SIGQUIT')
  process.prependOnceListener('exit', quit)
  let log = ''
  server.stderr.on('data', (text) => {
    log += text
  })
  await until(() => {
    if (server.exitCode !== null) throw new Error(`PostgreSQL did not start: ${log}`)
    return log.includes('ready to accept connections')
  })

  const urlOf = (name: string) => `postgres://postgres:${password}@127.0.0.1:${port}/${name}`
  return {
    password,
    /** Returns the URL of the new database. */
    async createDatabase(name: string): Promise<string> {
      await run(program('createdb'), [`--maintenance-db=${urlOf('postgres')}`, name])
      return urlOf(name)
    },
    async stop(): Promise<void> {
      quit()
      await within('the end of PostgreSQL', closed)
    },
  }
}
