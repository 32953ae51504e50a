/** Reads from Linux's /proc which processes a group has, and which ports they use. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { endianness } from 'node:os'
import { basename } from 'node:path'
import { addressText, ipAddressOf } from '../../util/ip-addresses.ts'
import type { ProcessGroup } from '../model/ports.ts'

const MS_OF_TICK = 10
const LISTENING = '0A'
/**
 * Reading the socket table takes milliseconds, so it is reused while no socket is new. Reuse is limited, because an old
 * socket may start to listen.
 */
const REUSES_MAX = 10

/** A process may exit at any moment, and other systems have no /proc. */
function orElse<T>(fallback: T, read: () => T): T {
  try {
    return read()
  } catch {
    return fallback
  }
}

const readProcFile = (path: string) => orElse('', () => readFileSync(`/proc/${path}`, 'utf8'))
const namesIn = (path: string) => orElse([], () => readdirSync(`/proc/${path}`))

/** In `node billing.js` and `python -m billing`, the later word says more. */
export function nameOfCommand(words: readonly string[]): string {
  const isScript = (word: string, at: number) =>
    /^[^-]\S*\.(\w?[jt]s|py|rb|jar|java|sh)$/.test(word) || words[at - 1] === '-m'
  const program = basename(words[0] ?? '')
  const isClass = (word: string) => program === 'java' && /^(\w+\.)*[A-Z]\w+$/.test(word)
  return basename(words.find(isClass) ?? words.find(isScript) ?? program)
}

const nameOfProcess = (pid: string) => nameOfCommand(readProcFile(`${pid}/cmdline`).split('\0'))

/** The process of each open socket, by a name such as `socket:[123]`. */
function ownersIn(pids: readonly string[]): Map<string, string> {
  const files = pids.flatMap((pid) =>
    namesIn(`${pid}/fd`).map(
      (file) => [orElse('', () => readlinkSync(`/proc/${pid}/fd/${file}`)), pid] as const,
    ),
  )
  return new Map(files.filter(([name]) => name.startsWith('socket:')))
}

const portOf = (column: string) => Number.parseInt(column.slice(-4), 16)

/** The table prints an address as 32-bit numbers in the machine's byte order. */
function addressOf(column: string) {
  const bytes = Buffer.from(column.slice(0, -5), 'hex')
  const host = addressText(endianness() === 'LE' ? bytes.swap32() : bytes)
  return { host: ipAddressOf(host) ?? host, port: portOf(column) }
}

function socketsOf(owners: ReadonlyMap<string, string>) {
  return `${readProcFile('net/tcp')}${readProcFile('net/tcp6')}`.split('\n').flatMap((line) => {
    const columns = line.trim().split(/ +/, 10)
    const pid = owners.get(`socket:[${columns[9]}]`)
    if (pid === undefined) return []
    const [, local = '', remote = '', state] = columns
    return { pid, port: portOf(local), remote, isListening: state === LISTENING }
  })
}

export function watchGroup(leader: number | undefined): ProcessGroup {
  const others = new Set<string>()
  const listened = new Set<number>()
  const members = () =>
    namesIn('').flatMap((pid) => {
      if (!/^\d/.test(pid) || others.has(pid)) return []
      // The name in parentheses may contain anything.
      const fields = readProcFile(`${pid}/stat`)
        .replace(/^.*\) /s, '')
        .split(' ')
      const [state, , group] = fields
      if (Number(group) === leader && state !== 'Z')
        return { pid, ticks: Number(fields[11]) + Number(fields[12]) }
      others.add(pid)
      return []
    })
  const owners = () => ownersIn(members().map(({ pid }) => pid))
  let latest = { names: '', reuses: 0, sockets: [] as ReturnType<typeof socketsOf> }
  function sockets() {
    const now = owners()
    const names = [...now.keys()].join()
    if (names !== latest.names || latest.reuses++ === REUSES_MAX)
      latest = { names, reuses: 0, sockets: socketsOf(now) }
    return latest.sockets
  }
  return {
    names: () => members().map(({ pid }) => nameOfProcess(pid)),
    isOffline: () => members().length > 0 && sockets().length === 0,
    listeningPorts: () => sockets().flatMap(({ port, isListening }) => (isListening ? port : [])),
    peers() {
      const all = sockets()
      // A service that shuts down closes its listener before the connections of its callers.
      for (const { port, isListening } of all) if (isListening) listened.add(port)
      return all.flatMap(({ port, remote }) => (listened.has(port) ? [] : addressOf(remote)))
    },
    ownerOf(port) {
      const socket = socketsOf(owners()).find((each) => each.port === port)
      return socket && nameOfProcess(socket.pid)
    },
    cpuMs: () => members().reduce((sum, { ticks }) => sum + MS_OF_TICK * ticks, 0),
  }
}
