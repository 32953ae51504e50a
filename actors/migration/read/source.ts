/** Reads znodes in groups. Its errors tell an operator what to do. */
import type { MetadataRecord } from '../../../transport/records/metadata.ts'
import {
  type Znode,
  type ZooKeeper,
  ZooKeeperError,
} from '../../../transport/zookeeper/zookeeper.ts'
import { MigrationError } from '../model/types.ts'

/** The znodes that are requested at once. The next group is under way while one is used. */
export const GROUP_SIZE = 500

export type RecordSlices = AsyncGenerator<MetadataRecord[]>

export type ZnodeSource = {
  get(path: string): Promise<Znode | undefined>
  /** Empty if the znode does not exist, or if `onObstacle` got an error. */
  children(path: string): Promise<string[]>
  /** Runs a step that may throw a MigrationError. Returns [] if `onObstacle` got the error. */
  attempt<T>(step: () => Promise<T[]> | T[]): Promise<T[]>
}

/** @param onObstacle - collects MigrationErrors; without it, the first one is thrown */
export function znodeSource(
  zk: ZooKeeper,
  onObstacle?: (problem: MigrationError) => void,
): ZnodeSource {
  async function attempt<T>(step: () => Promise<T[]> | T[]): Promise<T[]> {
    try {
      return await step()
    } catch (error) {
      if (onObstacle === undefined || !(error instanceof MigrationError)) throw error
      onObstacle(error)
      return []
    }
  }
  return {
    attempt,
    get: (path) => zk.get(path).catch(explain(path)),
    children: (path) => attempt(async () => (await zk.children(path).catch(explain(path))) ?? []),
  }
}

const explain = (path: string) => (error: unknown) => {
  if (!(error instanceof ZooKeeperError) || error.code !== 'NoAuth') throw error
  throw new MigrationError(
    `ZooKeeper does not let this session read ${JSON.stringify(path)}. Authenticate as the brokers do, with zookeeper.sasl.jaas.config or zookeeper.ssl.keystore.location in the controller's file, or in the --command-config of samsa migrate check.`,
  )
}

/** Yields the results of `read` in the order of the items, a group at a time. */
export async function* inGroups<Item, Result>(
  source: ZnodeSource,
  items: Iterable<Item>,
  read: (item: Item) => Promise<Result[]> | Result[],
  size = GROUP_SIZE,
): AsyncGenerator<Result[]> {
  const rest = items[Symbol.iterator]()
  function request(): Promise<Result[][]> {
    const results: Promise<Result[]>[] = []
    while (results.length < size) {
      const { done, value } = rest.next()
      if (done) break
      results.push(source.attempt(() => read(value)))
    }
    const all = Promise.all(results)
    // A group may fail before it is awaited, or after the caller has stopped.
    all.catch(() => {})
    return all
  }
  for (let next = request(); ;) {
    const current = next
    next = request()
    const results = await current
    if (results.length === 0) return
    yield results.flat()
  }
}

/** Reads and decodes znodes. One that was deleted meanwhile has no result. */
export const decodeEach = <Result>(
  source: ZnodeSource,
  paths: Iterable<string>,
  decode: (path: string, data: Buffer) => Result[],
  size = GROUP_SIZE,
): AsyncGenerator<Result[]> =>
  inGroups(
    source,
    paths,
    async (path) => {
      const znode = await source.get(path)
      return znode === undefined ? [] : decode(path, znode.data)
    },
    size,
  )

export const pathsBelow = async (source: ZnodeSource, path: string): Promise<string[]> =>
  (await source.children(path)).map((child) => `${path}/${child}`)

export const znodeName = (path: string): string => path.slice(path.lastIndexOf('/') + 1)
