/** Assembles the object that `startCluster` returns, and closes the cluster. */

import { needsSlices } from '../../actors/controller/cluster.ts'
import type { RunningConsole } from '../../console/console.ts'
import type { TemporaryDir } from '../../runtime/system/temporary-directory.ts'
import { present } from '../../util/invariant.ts'
import { printable } from '../../util/printable.ts'
import { UserError } from '../../util/user-error.ts'
import { laterAtCallSite } from '../controls/call-site.ts'
import { withChecks } from '../controls/control.ts'
import { holdingProcess } from '../controls/process.ts'
import type { NodeDirs } from '../data-directory/node-directories.ts'
import type { Kit } from '../kit.ts'
import { clusterClock } from '../ports/shifted-clock.ts'
import { requestControls } from '../requests/requests.ts'
import type { SecuredCluster } from '../security/secured.ts'
import { type Until, untilControls } from '../until/until.ts'
import { controllersOf } from './controllers.ts'
import { controlsOf } from './controls.ts'
import type { ClusterLife } from './life.ts'
import type { EmbeddedNode } from './member.ts'
import { addressesOf, type EmbeddedNodes } from './members.ts'
import { type Beginning, endFaults, resetCluster } from './reset.ts'
import type { ClusterOptions } from './start-options.ts'
import type { Cluster } from './type.ts'

const CLOSE_HAND_OVER_MS = 3_000

/** The control port reads records in pieces, which `records` does not offer. */
const internals = new WeakMap<Cluster, Started>()
const internalsOf = (cluster: Cluster) =>
  present(internals.get(cluster), 'a cluster comes from startCluster')

export const kitOfCluster = (cluster: Cluster): Kit => internalsOf(cluster).kit
export const usersOf = (cluster: Cluster) => internalsOf(cluster).secured?.users
export const lifeOf = (cluster: Cluster): ClusterLife => internalsOf(cluster).life

let onClose: (() => void) | undefined

/**
 * Notifies the packaged library of the first close. Most code has run by then, and the test is over.
 */
export function onFirstClose(listener: () => void): void {
  onClose = listener
}

type Started = {
  clusterId: string
  members: EmbeddedNodes
  nodeDirs: NodeDirs
  kit: Kit
  life: ClusterLife
  temporary: TemporaryDir | undefined
  secured: SecuredCluster | undefined
  beginning: Beginning
  warn(text: string): void
  unmetFaults: ClusterOptions['unmetFaults']
}

/** Ends a test with a reset or a close, and reports its faults that matched no request. */
async function endTest({ kit, warn, unmetFaults = 'warn' }: Started, end: () => Promise<void>) {
  const unmet = unmetFaults === 'ignore' ? [] : kit.faults.unmet()
  kit.faults.forgetUnmet()
  kit.newTopics.endTest()
  const advice = 'If that is intended, assert that the count of the fault is 0'
  if (unmetFaults === 'warn') for (const each of unmet) warn(`${each}. ${advice}`)
  await end()
  if (unmetFaults === 'error' && unmet.length > 0) {
    throw new UserError(printable([...unmet, advice].join('. ')))
  }
}

export async function runningCluster(
  started: Started,
  openConsole: ((cluster: Cluster) => Promise<RunningConsole>) | undefined,
): Promise<Cluster> {
  const { clusterId, members, nodeDirs, kit, life, temporary, secured, beginning } = started
  const { all } = members
  const { failed } = life
  const parts = { kit, members, controllers: controllersOf({ members, nodeDirs, kit }) }
  const reset = () =>
    endTest(started, () => resetCluster({ ...parts, nodeDirs, secured }, beginning))
  const controls = controlsOf({ ...parts, secured, reset })
  let served: RunningConsole | undefined
  let closing: Promise<void> | undefined
  let isAwaited = false

  /** Extra arguments are ignored, because an error would leave the cluster running. */
  const close = (): Promise<void> => laterAtCallSite(close, () => endTest(started, stop))

  function stop(): Promise<void> {
    served?.close()
    secured?.close()
    kit.close()
    closing ??= holdingProcess(temporary ? killAll(all) : stopAll(all, kit)).then(() => {
      temporary?.remove()
      onClose?.()
      onClose = undefined
    })
    return closing
  }

  const cluster: Cluster = {
    clusterId,
    get bootstrapServers() {
      return addressesOf(all).join(',')
    },
    get brokers() {
      return addressesOf(all)
    },
    get consoleUrl() {
      return served?.urls[0]
    },
    get consolePassword() {
      return served?.password
    },
    schemaRegistryUrl: kit.registry?.urls[0],
    nodes: members.nodes,
    ...controls,
    requests: Object.assign(
      controls.requests,
      withChecks('requests.', requestControls, { clear: kit.requests.clear }),
    ),
    until: checkedUntil(kit.until, members),
    network: kit.network,
    clock: clusterClock(kit.clock, kit.operations.report, kit),
    get failed() {
      // In a test, the cluster does not keep the process alive, but waiting for this promise does.
      if (!isAwaited) void holdingProcess(Promise.race([failed, kit.closed]))
      isAwaited = true
      return failed
    },
    close,
    [Symbol.asyncDispose]: close,
  }
  internals.set(cluster, started)
  served = await openConsole?.(cluster)
  return cluster
}

const checkedUntil = (until: Until, { checkBroker }: EmbeddedNodes): Until =>
  withChecks<Until>('until.', untilControls, {
    ...until,
    leader(topic, partition, wanted) {
      checkBroker(wanted?.is)
      checkBroker(wanted?.not)
      return until.leader(topic, partition, wanted)
    },
  })

/** Data that is deleted anyway need not be closed cleanly. */
async function killAll(members: EmbeddedNode[]): Promise<void> {
  for (const { node } of members) node.kill()
  await Promise.all(members.map((member) => member.launched()))
}

/**
 * Controllers stop last, or the next start would wait for a broker that missed its controlled shutdown.
 * A large cluster skips controlled shutdown, which writes several records per partition: its
 * controllers stop first and fence no broker, so the leaders stay for the next start.
 */
async function stopAll(members: EmbeddedNode[], kit: Kit): Promise<void> {
  // A test may have failed before it ended its faults.
  endFaults(kit, members)
  const image = kit.image()
  const willResume = image !== undefined && needsSlices(image)
  if (willResume) for (const member of members) member.stopController()
  const running = members.filter(({ node }) => node.isRunning() && kit.voters.hasVote(node.id))
  const voters = kit.voters.current()
  const handOverMs = !willResume && running.length > voters.length / 2 ? CLOSE_HAND_OVER_MS : 0
  // A node that fails does not keep the others from stopping.
  const left = await Promise.allSettled(members.map((member) => member.leave(handOverMs)))
  for (const member of members) member.stopController()
  const stopped = await Promise.allSettled(members.map((member) => member.stop(0)))
  for (const each of [...left, ...stopped]) if (each.status === 'rejected') throw each.reason
}
