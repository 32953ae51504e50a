/** `embedded.properties`: the nodes of the embedded cluster in a data directory. */
import { storedProperties } from '../../runtime/config/properties.ts'
import { replaceFile } from '../../runtime/storage/files/small-files.ts'
import type { Disk } from '../../runtime/system/disk/disk.ts'
import { join } from '../../util/platform/paths.ts'
import { UserError } from '../../util/user-error.ts'

/** The numbers of the first start. */
export type NodeCounts = { brokers: number; controllers: number; firstId: number }

export type NodeList = NodeCounts & {
  /** The nodes that are only controllers, with those added and without those removed since. */
  controllerIds: number[]
  /** The brokers that were added since the first start, and not removed. */
  addedBrokerIds: number[]
  /** The nodes that are about to become voters. If this run stops first, the next start continues. */
  joining: number[]
}

export const NODE_LIST = 'embedded.properties'

const range = (first: number, count: number): number[] =>
  Array.from({ length: count }, (_, index) => first + index)

export const firstNodeList = (counts: NodeCounts): NodeList => ({
  ...counts,
  controllerIds: range(counts.firstId + counts.brokers, counts.controllers),
  addedBrokerIds: [],
  joining: [],
})

export const nodeIdsOf = (nodeList: NodeList): number[] => [
  ...range(nodeList.firstId, nodeList.brokers),
  ...nodeList.controllerIds,
  ...nodeList.addedBrokerIds,
]

export const nodeDir = (dataDir: string, id: number): string => join(dataDir, `node-${id}`)

/** @param unlisted - finds the added brokers, if an earlier release has written the file without them */
export function readNodeList(
  disk: Disk,
  dataDir: string,
  unlisted: (listed: NodeList) => number[] = () => [],
): NodeList {
  const file = join(dataDir, NODE_LIST)
  const stored = storedProperties(disk, file)
  const idsOf = (key: string) => stored.get(key)?.split(',').filter(Boolean).map(Number)
  const [brokers = 0] = idsOf('brokers') ?? []
  const [controllers = -1] = idsOf('controllers') ?? []
  const [firstId = 1] = idsOf('first.id') ?? []
  const controllerIds = idsOf('controller.ids') ?? range(firstId + brokers, controllers)
  const addedBrokerIds = idsOf('added.broker.ids') ?? []
  const joining = idsOf('joining') ?? []
  const areIds =
    [...controllerIds, ...addedBrokerIds].every((id) => id >= firstId + brokers) &&
    joining.every((id) => id >= firstId)
  if (brokers > 0 && controllers >= 0 && firstId >= 0 && areIds) {
    const listed = { brokers, controllers, firstId, controllerIds, addedBrokerIds, joining }
    return stored.has('added.broker.ids') ? listed : { ...listed, addedBrokerIds: unlisted(listed) }
  }
  throw new UserError(
    `${file} is missing or damaged; write the lines brokers=N and controllers=N into it, with the numbers of the first start, and first.id=N unless the ids begin at 1. If controllers were added or removed, also list the nodes that are only controllers, such as controller.ids=4,5. List brokers that were added as added.broker.ids=6`,
  )
}

/** Whether the directory has the list of an earlier start, and not another file of that name. */
export const hasNodeList = (disk: Disk, dataDir: string): boolean =>
  /^brokers=\d+\ncontrollers=\d+$/m.test(String(disk.readFile(join(dataDir, NODE_LIST))))

export function writeNodeList(disk: Disk, dataDir: string, nodeList: NodeList): void {
  const { brokers, controllers, firstId, controllerIds, addedBrokerIds, joining } = nodeList
  const first = firstId === 1 ? {} : { 'first.id': firstId }
  const lines = {
    brokers,
    controllers,
    ...first,
    'controller.ids': controllerIds,
    'added.broker.ids': addedBrokerIds,
    joining,
  }
  const text = Object.entries(lines).map(([key, value]) => `${key}=${value}\n`)
  replaceFile(disk, dataDir, NODE_LIST, text.join(''))
}
