/**
 * Adds the state of the log directories to a broker's heartbeats: which have failed (KIP-858), and
 * which get no new replicas (KIP-1066).
 */
import { areSameDirectories } from '../metadata/directory-ids.ts'
import { knowsCordons } from '../metadata/metadata-version.ts'
import type { NodePorts } from '../node-ports.ts'
import type { LogDirectory } from '../ports/log-store.ts'

type Ports = NodePorts<'nodeId' | 'clock' | 'config' | 'image' | 'giveUp'> & {
  directories(): LogDirectory[]
}

/** Fields of a BrokerHeartbeat. */
export type DirectoryReport = {
  offlineLogDirs: string[]
  /** null if the list is unchanged, or if the broker has not replayed its dynamic configuration yet. */
  cordonedLogDirs: string[] | null
}

export type DirectoryReports = {
  next(brokerEpoch: number): DirectoryReport
  /** The controller has accepted the report. */
  confirmed(report: DirectoryReport): void
  /**
   * Halts the broker if no controller confirms the failure in time, because its offline replicas
   * would stay leaders and in ISRs.
   */
  failed(directory: LogDirectory): void
}

export function createDirectoryReports(ports: Ports): DirectoryReports {
  const { nodeId, clock, config, image, directories, giveUp } = ports
  const unconfirmed = new Set<string>()

  function newlyCordoned(brokerEpoch: number): string[] | null {
    const self = image().brokers().get(nodeId)
    if (!knowsCordons(image()) || self?.epoch !== brokerEpoch) return null
    const reported = self.cordonedLogDirs ?? []
    const now = directories().flatMap(({ id, cordoned }) => (cordoned ? id : []))
    return areSameDirectories(now, reported) ? null : now
  }

  const failedDirectories = (): string[] =>
    directories().flatMap(({ id, online }) => (online ? [] : id))

  return {
    next: (brokerEpoch) => ({
      offlineLogDirs: failedDirectories(),
      cordonedLogDirs: newlyCordoned(brokerEpoch),
    }),
    confirmed({ offlineLogDirs }) {
      for (const id of offlineLogDirs) unconfirmed.delete(id)
    },
    failed({ id, path }) {
      const timeoutMs = config.int('log.dir.failure.timeout.ms')
      unconfirmed.add(id)
      clock.setTimeout(() => {
        if (!unconfirmed.has(id)) return
        giveUp(
          `log directory ${path} failed, and no controller could be told within ${timeoutMs} ms ` +
            '(log.dir.failure.timeout.ms)',
        )
      }, timeoutMs)
    },
  }
}
