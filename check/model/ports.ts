/** The ports by which `samsa check` reaches the user's programs and the operating system. */

import type { HostAndPort } from '../../util/ip-addresses.ts'

/** Only Linux provides these. Elsewhere, the results are empty, false or 0. */
export type ProcessGroup = {
  names(): string[]
  /** The group is running, and has no TCP socket. */
  isOffline(): boolean
  listeningPorts(): number[]
  /** The far ends of the TCP connections that the group has opened. */
  peers(): HostAndPort[]
  /** The name of the process whose connection comes from this port. */
  ownerOf(port: number): string | undefined
  cpuMs(): number
}

/** One run of a command, with all processes that it starts. */
export type ProgramInstance = ProcessGroup & {
  /** Resolves when all processes have exited: with undefined for exit code 0, else with the reason. */
  ended: Promise<string | undefined>
  signal(name: 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void
  lastOutput(): string
}

/**
 * The proxy forwards a Buffer, and breaks the connection at `disconnect`. With `lastResponse`, it disconnects
 * from the server, sends that response to the client, and discards whatever the client still sends.
 */
export type ProxyAction = Buffer | 'disconnect' | { lastResponse: Buffer }

/** Sees bytes before the proxy forwards them. A promise delays them and all later bytes. */
export type ProxyGate = (bytes: Buffer) => Buffer | Promise<ProxyAction>

export type TcpProxy = {
  /** The environment variable that holds the server's address. */
  name: string
  /** The server's port. */
  port: number
  /** Creates the gates of a new connection. @param port - the client's port */
  onConnection?: (port: number) => { request: ProxyGate; response: ProxyGate }
  disconnectAll(): void
  /** Why the application may not have reached the server, if there is a sign of that. */
  failure(): string | undefined
}

export type Programs = {
  /** The application's name, unless its group has a better one. */
  name: string
  commands: readonly { name: string; start(): ProgramInstance }[]
  /** False on Windows, where a process can only be killed. */
  hasSignals: boolean
  proxies: readonly TcpProxy[]
  /** Says why the faults miss a connection to this address, and how to change that. Undefined if they do not, or need not. */
  whyUncovered(peer: HostAndPort): string | undefined
  /** Resets what the application keeps outside Kafka. */
  before?: (() => Promise<unknown>) | undefined
  /** Lines that describe what the application has done outside Kafka. */
  result?: (() => Promise<string>) | undefined
  /** Sends input to the application, and reports each input that is acknowledged. */
  drive?: ((onLine: (line: string) => void, signal: AbortSignal) => Promise<unknown>) | undefined
  isReady?: (() => Promise<boolean>) | undefined
}
