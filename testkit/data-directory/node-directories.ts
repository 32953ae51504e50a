/**
 * Keeps the data directory of a running cluster in step with its nodes: formats the directories of new
 * nodes and lost ones, and gives such a node its vote.
 */

import type { NodeConfig } from '../../runtime/config/types.ts'
import { formatNodes } from '../../runtime/storage/format/format.ts'
import { hasMetadata } from '../../runtime/storage/format/lost-log.ts'
import type { Disk } from '../../runtime/system/disk/disk.ts'
import { resolve } from '../../util/platform/paths.ts'
import type { Kit } from '../kit.ts'
import { electSurvivors, noteLoss } from './data-directory.ts'
import { checkAnyMetadata, checkReplaceable, isLost } from './lost-directories.ts'
import { type NodeList, nodeDir, writeNodeList } from './node-list.ts'
import { watchStrays } from './strays.ts'

export type NodeDirs = ReturnType<typeof createNodeDirs>

type Ports = {
  clusterId: string
  dataDir: string
  /** False if the directory ends with the cluster. */
  isKept: boolean
  disk: Disk
  nodeList: NodeList
  kit: Kit
  configs(): NodeConfig[]
  warn(text: string): void
}

export function createNodeDirs(ports: Ports) {
  const { clusterId, dataDir, isKept, disk, nodeList, kit, warn } = ports
  /** The nodes that have lost their directories, until their partitions have leaders again. */
  const emptied = new Set<number>()

  const strays = watchStrays(disk)

  function format(node: NodeConfig): void {
    const options = { ignoreFormatted: true, knownVoters: kit.voters.current(), clusterId, disk }
    const { random, clock } = kit.world
    formatNodes([node], { ...options, random }, clock.now())
  }

  /** Stores whether the next start runs this node as a controller only or as an added broker, or gives it a vote. */
  function note(
    list: 'controllerIds' | 'addedBrokerIds' | 'joining',
    id: number,
    isListed: boolean,
  ): void {
    kit.checkOpen()
    if (nodeList[list].includes(id) === isListed) return
    nodeList[list] = isListed
      ? [...nodeList[list], id]
      : nodeList[list].filter((each) => each !== id)
    writeNodeList(disk, dataDir, nodeList)
  }

  async function giveVote(id: number): Promise<void> {
    note('joining', id, true)
    await kit.voters.add(id)
    note('joining', id, false)
  }

  /** Adds the voter if the node lost its vote with its directory, or was about to get one. */
  async function giveDueVote(id: number): Promise<void> {
    const isOutdated = kit.voters.isListed(id) && !kit.voters.hasVote(id)
    if (isOutdated || nodeList.joining.includes(id)) await giveVote(id)
  }

  return {
    format,
    note,
    /** The brokers of the first start are not listed, because the options name them. */
    noteBroker(id: number, isMember: boolean): void {
      if (id >= nodeList.firstId + nodeList.brokers) note('addedBrokerIds', id, isMember)
    },
    giveVote,
    giveDueVote,
    removeNewStrays: strays.removeNew,
    /** @throws UserError if the node has lost its directory or its metadata, and the others cannot replace that */
    beforeRestart(node: NodeConfig): void {
      // A single node lies in `node-1` whatever its id.
      const isFirst = node.metadataLogDir === resolve(nodeDir(dataDir, nodeList.firstId))
      const id = isFirst ? nodeList.firstId : node.nodeId
      strays.beforeRestart(node)
      // The configuration of a single node may name other directories.
      if (node.metadataLogDir !== resolve(nodeDir(dataDir, id)) || !isLost(disk, dataDir, id)) {
        if (node.roles.controller && !hasMetadata(disk, node))
          checkAnyMetadata(disk, dataDir, ports.configs())
        return
      }
      checkReplaceable(disk, dataDir, { id, voters: kit.voters.current(), isKept })
      noteLoss(disk, dataDir, id, warn)
      format(node)
      emptied.add(id)
    },
    async afterRestart(id: number): Promise<void> {
      await giveDueVote(id)
      const serving = [...emptied].filter(
        (each) => kit.image()?.brokers().get(each)?.fenced !== true,
      )
      if (emptied.size === 0 || serving.length < emptied.size) return
      if (await electSurvivors(kit, disk, dataDir, emptied)) {
        for (const each of serving) emptied.delete(each)
      }
    },
  }
}
