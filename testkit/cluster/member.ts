/**
 * One node of an embedded cluster. It can be killed, stopped and started again on the same port.
 */

import type { Logger } from '../../actors/ports/logger.ts'
import { withListeners } from '../../runtime/config/config.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import { type NodeOptions, type RunningNode, startNode } from '../../runtime/node/node.ts'
import { explainSystemError } from '../../runtime/system/system-errors.ts'
import { UserError } from '../../util/user-error.ts'
import { type Controls, withChecks } from '../controls/control.ts'
import { holdingProcess } from '../controls/process.ts'
import type { NodeDirs } from '../data-directory/node-directories.ts'
import type { NodeKit } from '../kit.ts'

export type ClusterNode = {
  readonly id: number
  isRunning(): boolean
  /** Stops the node as `kill -9` does: nothing is flushed or sent. */
  kill(): void
  /** A controlled shutdown: other brokers take over its partitions first. */
  stop(): Promise<void>
  /**
   * Starts the node again on its port, with the data on its disk. Resolves when it serves. If its directory is
   * lost, it copies the data of the other nodes, and gets its vote back. A node that runs stays as it is.
   */
  start(): Promise<void>
  /** Pauses the node as SIGSTOP does: clients and other nodes get no responses, but their connections stay. */
  freeze(): void
  /** Ends `freeze()`. The node handles the requests that have arrived meanwhile. */
  thaw(): void
}

export const nodeControls: Controls<ClusterNode> = {
  isRunning: {},
  kill: {
    route: 'POST /nodes/{node}/kill',
    summary: 'Ends a node as kill -9 does',
    sentence: 'node {node} is killed',
  },
  stop: {
    isAsync: true,
    route: 'POST /nodes/{node}/stop',
    summary: 'Stops a node by a controlled shutdown',
    sentence: 'node {node} is told to stop',
  },
  start: {
    isAsync: true,
    route: 'POST /nodes/{node}/start',
    summary: 'Starts a node again, on its port and with its data',
    sentence: 'node {node} starts',
  },
  freeze: {
    route: 'POST /nodes/{node}/freeze',
    summary: 'Freezes a node, as SIGSTOP does',
    sentence: 'node {node} is frozen',
  },
  thaw: {
    route: 'POST /nodes/{node}/thaw',
    summary: 'Resumes a frozen node',
    sentence: 'node {node} is thawed',
  },
}

export type EmbeddedNode = ReturnType<typeof hostMember>

type MemberPorts = Pick<NodeOptions, 'link' | 'inspect' | 'offer' | 'checkPassword'> & {
  log: Logger
  fail(why: Error): void
  kit: NodeKit
  nodeDirs: Pick<NodeDirs, 'beforeRestart' | 'afterRestart'>
}

export function hostMember(config: NodeConfig, ports: MemberPorts) {
  const { kit, nodeDirs } = ports
  const id = config.nodeId
  const { state, launch, stop, kill } = incarnations(config, ports)
  const isForClients = ({ name }: { name: string }) =>
    name === state.config.listeners.advertisedBroker[0]?.name

  async function restart(): Promise<void> {
    // A frozen node would never become ready.
    if (kit.isFrozen()) return
    await (await launch()).ready()
    await nodeDirs.afterRestart(id)
  }

  const controls = withChecks<Omit<ClusterNode, 'id'>>('', nodeControls, {
    isRunning: () => state.running !== undefined,
    kill,
    stop: () => holdingProcess(stop()),
    start: () => holdingProcess(restart()),
    freeze() {
      if (state.running === undefined) throw new UserError(`node ${id} does not run`)
      if (!kit.isFrozen()) kit.report({ call: 'freeze', node: id })
      kit.freeze()
    },
    thaw() {
      if (kit.isFrozen()) kit.report({ call: 'thaw', node: id })
      kit.thaw()
    },
  })
  const node: ClusterNode = { id, ...controls }

  return {
    node,
    isController: config.roles.controller,
    isBroker: config.roles.broker,
    joinsByItself: config.config.bool('controller.quorum.auto.join.enable'),
    launch,
    stop,
    ready: (brokers?: number) => state.running?.ready(brokers) ?? Promise.resolve(),
    stopController: () => state.running?.stopController(),
    leave: (handOverMs: number) =>
      state.running?.leave(handOverMs) ?? state.stopping ?? Promise.resolve(),
    /** Resolves when no start is in progress. */
    launched: () => state.launching ?? Promise.resolve(),
    address() {
      const advertised = state.latest?.listeners.find(isForClients)
      return advertised && `${advertised.host}:${advertised.port}`
    },
    /** Where this process reaches the listener of `address`. */
    boundAddress: () => state.latest?.bound.find(isForClients),
  }
}

type State = {
  config: NodeConfig
  running?: RunningNode | undefined
  /** The incarnation that ran last. It may still be stopping. */
  latest?: RunningNode
  /** These two never reject. The callers of `stop` and `launch` get the errors. */
  stopping?: Promise<void> | undefined
  launching?: Promise<void>
}

/** Runs one incarnation after another. Each may be stopped or killed at any time, also while it starts or stops. */
function incarnations(config: NodeConfig, ports: MemberPorts) {
  const { kit, nodeDirs, fail } = ports
  const id = config.nodeId
  const state: State = { config }
  /** Counts the stops and kills. A start that began before the latest one is abandoned. */
  let endings = 0

  async function begin(): Promise<RunningNode> {
    kit.checkOpen()
    const endingsBefore = endings
    const checkWanted = () => {
      if (endings !== endingsBefore) throw new Error(`node ${id} was told to end while it started`)
    }
    await state.launching
    await state.stopping
    if (state.running !== undefined) return state.running
    checkWanted()
    if (state.latest !== undefined) nodeDirs.beforeRestart(state.config)
    const started = await startWithKit(state.config, ports)
    state.latest = started
    if (endings !== endingsBefore) started.kill()
    checkWanted()
    state.running = started
    state.stopping = undefined
    started.failed.then((why) => {
      if (state.running === started) state.running = undefined
      kit.report({ call: 'failed', node: id, why })
      fail(why)
    })
    state.config = withPorts(state.config, started)
    return started
  }

  return {
    state,
    launch(): Promise<RunningNode> {
      const launched = begin().catch((why: unknown) => Promise.reject(explainSystemError(why)))
      state.launching = launched.then(
        () => {},
        () => {},
      )
      return launched
    },
    async stop(handOverMs?: number): Promise<void> {
      kit.report({ call: 'stop', node: id })
      endings++
      kit.thaw()
      const stopped = state.running?.stop(handOverMs)
      if (stopped !== undefined) state.stopping = stopped.catch(() => {})
      state.running = undefined
      await Promise.all([state.launching, state.stopping, stopped])
    },
    kill(): void {
      kit.report({ call: 'kill', node: id })
      endings++
      state.latest?.kill()
      state.running = undefined
      kit.thaw()
    },
  }
}

function startWithKit(
  node: NodeConfig,
  { link, log, inspect, offer, checkPassword, kit }: MemberPorts,
) {
  const { world, intercept, observe, report } = kit
  report({ call: 'start', node: node.nodeId })
  const options = {
    node,
    link,
    world,
    intercept,
    observe,
    inspect,
    checkPassword,
    ...(offer && { offer }),
  }
  return startNode({ ...options, log: log.child({ node: node.nodeId }) }).catch((why: Error) => {
    report({ call: 'failed', node: node.nodeId, why })
    throw why
  })
}

/** Keep the ports that the operating system chose, because clients have cached them. */
function withPorts(config: NodeConfig, { bound }: RunningNode): NodeConfig {
  const { broker, controller } = config.listeners
  if (broker.every(({ port }) => port !== 0)) return config
  const chosen = new Map(bound.map(({ name, port }) => [name, port]))
  // A node may listen on more listeners than it advertises.
  const text = [...broker, ...controller]
    .map(({ name, host: at, port }) => `${name}://${at}:${port || chosen.get(name)}`)
    .join(',')
  return withListeners(config, text)
}
