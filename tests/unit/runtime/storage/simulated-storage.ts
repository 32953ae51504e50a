/**
 * One node's storage, as in `temporaryStorage`, but on a simulated disk and clock and with power cuts.
 */
import type { LogManager } from '../../../../actors/ports/log-store.ts'
import type { LogConfig } from '../../../../actors/ports/partition-log.ts'
import {
  createKillSwitch,
  type KillSwitch,
  killableClock,
  killableDisk,
} from '../../../../runtime/node/killable.ts'
import { writeMetaProperties } from '../../../../runtime/storage/files/meta-properties.ts'
import { openDirectories } from '../../../../runtime/storage/store/log-dirs.ts'
import { openLogManager } from '../../../../runtime/storage/store/log-manager.ts'
import { silentLogger } from '../../../../runtime/system/logging.ts'
import { createDisk } from '../../../simulation/world/disk.ts'
import { diskOn, type Platform } from '../../../simulation/world/platforms.ts'
import { createMachine, createScheduler } from '../../../simulation/world/scheduler.ts'
import type { SeededRandom } from '../../../support/random.ts'
import { clusterId, countingRandom } from '../../../support/storage.ts'

export type SimulatedStorage = ReturnType<typeof simulatedStorage>

export function simulatedStorage(
  chance: SeededRandom,
  config: LogConfig,
  logDirs = ['/data'],
  platform: Platform = 'linux',
) {
  const scheduler = createScheduler()
  const machine = createMachine(scheduler)
  const disk = createDisk(machine, chance.fork('disk'))
  for (const dir of logDirs) {
    disk.mkdir(dir)
    writeMetaProperties(disk, dir, { clusterId, nodeId: 1, directoryId: chance.uuid() })
  }
  disk.syncAll()
  const random = countingRandom()
  let life: KillSwitch | undefined
  const ports = {
    clock: machine,
    random: chance.fork('scanner'),
    fail(violation: Error) {
      throw violation
    },
  }

  /** Lets time pass until the work is done. */
  async function until<T>(work: Promise<T>): Promise<T> {
    let isDone = false
    const done = () => {
      isDone = true
    }
    work.then(done, done)
    await scheduler.run(() => isDone, 60_000)
    return work
  }

  /** Like kill -9: the page cache stays. */
  async function kill() {
    // Finish everything that needs no time, so that none of it continues after the end.
    await scheduler.run(() => true, 0)
    life?.end()
    disk.processEnded()
  }

  return {
    /** The base offset of the log's last segment. */
    activeSegmentOffset: () =>
      Math.max(
        ...[...disk.files()].map((path) => Number(/-\d+\/(\d{20})\.log$/.exec(path)?.[1] ?? 0)),
      ),
    clock: machine,
    disk,
    until,
    pass: (ms: number) => scheduler.run(() => false, ms),
    start(logger = silentLogger): Promise<LogManager> {
      life = createKillSwitch()
      const killable = killableDisk(diskOn(platform, disk, ports), life)
      return until(
        openLogManager({
          directories: openDirectories({ disk: killable, logDirs, nodeId: 1, clusterId }),
          clock: killableClock(machine, life),
          random,
          logger,
          configOf: () => config,
          openFilesMax: 50,
          tailBytesMax: 2000,
          journalFileBytes: 2000,
        }),
      )
    },
    kill,
    async cutPower() {
      await kill()
      disk.powerCut(chance.fork('power'))
    },
  }
}
