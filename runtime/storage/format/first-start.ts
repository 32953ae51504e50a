/**
 * Formats a node on its first start, together with the other nodes of its cluster. Their processes
 * may start in any order: the first one formats all nodes, under a lock, and the others find this
 * done.
 *
 * This works on one machine only. On several machines, each would format all nodes for itself and
 * so create a cluster of its own.
 */

import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isLoopback } from '../../../util/ip-addresses.ts'
import { UserError } from '../../../util/user-error.ts'
import { nodeConfigOf } from '../../config/node-file.ts'
import type { NodeConfig } from '../../config/types.ts'
import { nodeDisk } from '../../system/disk/node-disk.ts'
import { formatNodes } from './format.ts'
import { metaOf } from './lost-meta.ts'

const LOCK = '.samsa-format.lock'
const RETRY_MS = 50
const RETRIES_MAX = 400

const isFormatted = (node: NodeConfig): boolean =>
  [...node.logDirs, node.metadataLogDir].every((path) => metaOf(nodeDisk, path, node) !== undefined)

const isUnnamed = (host: string): boolean =>
  ['', '0.0.0.0', '::'].includes(host) || isLoopback(host)

/** The host names of a node's machine; empty if its addresses do not show them. */
function hostsOf({ listeners }: NodeConfig): string[] {
  const all = [...listeners.advertisedBroker, ...listeners.advertisedController]
  const hosts = all.map(({ host }) => host)
  return hosts.some(isUnnamed) ? [] : hosts
}

function checkOneMachine(node: NodeConfig, all: NodeConfig[]): void {
  const here = hostsOf(node)
  for (const other of all) {
    const there = hostsOf(other)
    if (here.length === 0 || there.length === 0) continue
    if (there.some((host) => here.includes(host))) continue
    throw new UserError(
      `--format-with is for the nodes of one machine, but node ${node.nodeId} runs on ${here[0]} and node ${other.nodeId} on ${there[0]}; format each with samsa format --initial-controllers`,
    )
  }
}

/**
 * @param files - the property files of all nodes of the cluster, including this one
 * @throws UserError
 */
export async function formatOnce(node: NodeConfig, files: string[]): Promise<void> {
  // The node's own configuration may have overrides, such as of its log directories.
  const all = files
    .map((file) => nodeConfigOf(file))
    .map((each) => (each.nodeId === node.nodeId ? node : each))
  const first = all.sort((a, b) => a.nodeId - b.nodeId)[0]
  if (first === undefined || !all.some(({ nodeId }) => nodeId === node.nodeId)) {
    throw new UserError(`--format-with: node ${node.nodeId} is in none of the files; add its own`)
  }
  if (isFormatted(node)) return
  checkOneMachine(node, all)
  const dir = dirname(first.metadataLogDir)
  nodeDisk.mkdir(dir)
  for (let tries = 0; tries < RETRIES_MAX && !isFormatted(node); tries++) {
    const lock = nodeDisk.lock(join(dir, LOCK))
    if (typeof lock === 'string') {
      await sleep(RETRY_MS)
      continue
    }
    try {
      formatNodes(all, { ignoreFormatted: true }, Date.now())
    } finally {
      lock.release()
    }
  }
}
