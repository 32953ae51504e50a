/** Reads from Linux's /proc which processes a group has, and which ports they use. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { basename } from 'node:path'
import type { ProcessGroup } from '../common/ports.ts'

const MS_OF_TICK = 10
const LISTENING = '0A'

/** A process may end at any moment, and other systems have no /proc. */
function orElse<T>(fallback: T, read: () => T): T {
  try {
    return read()
  } catch {
    return fallback
  }
}

const textOf = (path: string) => orElse('', () => readFileSync(`/proc/${path}`, 'utf8'))
const namesIn = (path: string) => orElse([], () => readdirSync(`/proc/${path}`))

/** In `node billing.js` and `python -m billing`, the later word says more. */
export function nameOfCommand(words: readonly string[]): string {
  const isScript = (word: string, at: number) =>
    /^[^-]\S*\.(\w?[jt]s|py|rb|jar|java|sh)$/.test(word) || words[at - 1] === '-m'
  const program = basename(words[0] ?? '')
  const isClass = (word: string) => program === 'java' && /^(\w+\.)*[A-Z]\w+$/.test(word)
  return basename(words.find(isClass) ?? words.find(isScript) ?? program)
}

const nameOfProcess = (pid: string) => nameOfCommand(textOf(`${pid}/cmdline`).split('\0'))

function socketsOf(pids: readonly string[]) {
  const owners = new Map<string, string>()
  for (const pid of pids)
    for (const file of namesIn(`${pid}/fd`))
      owners.set(
        orElse('', () => readlinkSync(`/proc/${pid}/fd/${file}`)),
        pid,
      )
  return `${textOf('net/tcp')}${textOf('net/tcp6')}`.split('\n').flatMap((line) => {
    const columns = line.trim().split(/ +/, 10)
    const pid = owners.get(`socket:[${columns[9]}]`)
    const port = Number.parseInt(columns[1]?.slice(-4) ?? '', 16)
    return pid === undefined ? [] : { pid, port, isListening: columns[3] === LISTENING }
  })
}

export function watchGroup(leader: number | undefined): ProcessGroup {
  const others = new Set<string>()
  const members = () =>
    namesIn('').flatMap((pid) => {
      if (!/^\d/.test(pid) || others.has(pid)) return []
      // The name in parentheses may contain anything.
      const fields = textOf(`${pid}/stat`)
        .replace(/^.*\) /s, '')
        .split(' ')
      const [state, , group] = fields
      if (Number(group) === leader && state !== 'Z')
        return { pid, ticks: Number(fields[11]) + Number(fields[12]) }
      others.add(pid)
      return []
    })
  const sockets = () => socketsOf(members().map(({ pid }) => pid))
  return {
    names: () => members().map(({ pid }) => nameOfProcess(pid)),
    isOffline: () => members().length > 0 && sockets().length === 0,
    listeningPorts: () => sockets().flatMap(({ port, isListening }) => (isListening ? port : [])),
    ownerOf(port) {
      const socket = sockets().find((each) => each.port === port)
      return socket && nameOfProcess(socket.pid)
    },
    cpuMs: () => members().reduce((sum, { ticks }) => sum + MS_OF_TICK * ticks, 0),
  }
}
