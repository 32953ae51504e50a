/** Starts and signals the application's programs, and notices when one exits. */
import type { Clock } from '../../actors/ports/clock.ts'
import { type HostAndPort, isLoopback } from '../../util/ip-addresses.ts'
import type { ProgramInstance, Programs } from '../model/ports.ts'
import type { RunJournal, SendingProgram } from './journal.ts'

type Started = { program: string; instance: ProgramInstance; start: number; isStopping?: boolean }
type Ports = { programs: Programs; journal: RunJournal; clock: Clock; onStart(): void }

export type Application = ReturnType<typeof superviseApplication>

/** An idle client uses a few percent of a core. A starting client uses more, even on a busy machine. */
const BUSY_SHARE = 0.1
const BUSY_SAMPLE_MS = 500

function inspecting(running: ReadonlySet<Started>, { programs, clock }: Ports) {
  const areNamed = programs.commands.length > 1
  const online = new Set<string>()
  const ownPorts = new Set<number>()
  let sample = { atMs: clock.monotonic(), cpuMs: 0, isBusy: true }
  return {
    senderAt(port: number): SendingProgram {
      for (const { program, instance } of running) {
        const owner = instance.ownerOf(port)
        if (owner === undefined) continue
        online.add(program)
        return areNamed ? program : owner
      }
      return undefined
    },
    /** The programs that have not opened a socket yet. They may still be starting. */
    offlinePrograms(): string[] {
      const unseen = () => [...running].filter(({ program }) => areNamed && !online.has(program))
      for (const { program, instance } of unseen()) if (!instance.isOffline()) online.add(program)
      return unseen().map(({ program }) => program)
    },
    programsAlive: (): string[] =>
      [...running].flatMap(({ program, instance }) => (areNamed ? program : instance.names())),
    listeningPorts: (): number[] => [
      ...new Set([...running].flatMap(({ instance }) => instance.listeningPorts())),
    ],
    /** Where the application has connected to, apart from its own programs. */
    peers(): HostAndPort[] {
      const instances = [...running].map(({ instance }) => instance)
      for (const port of instances.flatMap((each) => each.listeningPorts())) ownPorts.add(port)
      const isOwn = ({ host, port }: HostAndPort) => isLoopback(host) && ownPorts.has(port)
      return instances.flatMap((each) => each.peers()).filter((peer) => !isOwn(peer))
    },
    isBusy(): boolean {
      const atMs = clock.monotonic()
      if (atMs - sample.atMs < BUSY_SAMPLE_MS) return sample.isBusy
      const cpuMs = [...running].reduce((sum, { instance }) => sum + instance.cpuMs(), 0)
      sample = { atMs, cpuMs, isBusy: cpuMs - sample.cpuMs > BUSY_SHARE * (atMs - sample.atMs) }
      return sample.isBusy
    },
  }
}

export function superviseApplication(name: string, ports: Ports) {
  const { programs, journal, clock } = ports
  const running = new Set<Started>()
  /** The programs of the latest start, or the one that has failed. */
  let latest: Started[] = []
  let failure: string | undefined
  let [starts, startedAtMs] = [0, 0]

  function noteEnd(started: Started, how: string | undefined): void {
    running.delete(started)
    if (![...running].some(({ start }) => start === starts)) journal.isStarting = false
    if (started.isStopping) return
    const hasTwin = [...running].some(({ program }) => program === started.program)
    const who = programs.commands.length > 1 ? started.program : name
    journal.tell(`${hasTwin ? 'one instance' : who} ${how ?? 'exits with code 0'}`)
    if (how === undefined || hasTwin) return
    failure = `${who} ${how}`
    latest = [started]
  }

  return {
    ...inspecting(running, ports),
    /** @param isBeside - another instance is still running, and keeps its partitions */
    start(isBeside = false): void {
      starts++
      startedAtMs = clock.monotonic()
      failure = undefined
      latest = programs.commands.map((command) => {
        const started = { program: command.name, instance: command.start(), start: starts }
        running.add(started)
        void started.instance.ended.then((how) => noteEnd(started, how))
        return started
      })
      if (!isBeside) journal.positions.clear()
      journal.add({ kind: 'start' })
      journal.noteActivity('its start')
      journal.isStarting = true
      ports.onStart()
    },
    starts: () => starts,
    sinceStartMs: () => clock.monotonic() - startedAtMs,
    isRunning: (): boolean => running.size > 0,
    instances: (): number => new Set([...running].map(({ start }) => start)).size,
    /** Such as `relay exits with code 1`, if a program has failed since the latest start. */
    failure: () => failure,
    lastOutput: (): string =>
      latest.flatMap(({ instance }) => instance.lastOutput() || []).join('\n'),
    signal(signal: Parameters<ProgramInstance['signal']>[0]): void {
      for (const each of running) {
        each.isStopping ||= signal === 'SIGTERM' || signal === 'SIGKILL'
        each.instance.signal(signal)
      }
    },
  }
}
