/**
 * With eligible leader replicas, a cluster has a dynamic default for min.insync.replicas, which
 * overrides the option and cannot be removed. These functions keep it in line with the option.
 */

import { staticMinIsr } from '../../actors/controller/min-isr.ts'
import { clusterMinIsr, isElrEnabled, MIN_ISR } from '../../actors/metadata/elr-version.ts'
import type { Logger } from '../../actors/ports/logger.ts'
import { alterConfigs } from '../../runtime/client/configs.ts'
import { storedProperties } from '../../runtime/config/properties.ts'
import { checkMinIsr } from '../../runtime/node/min-isr.ts'
import { type Disk, exists } from '../../runtime/system/disk/disk.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'
import { present } from '../../util/invariant.ts'
import { join } from '../../util/platform/paths.ts'
import { sleep } from '../../util/timers.ts'
import type { Kit } from '../kit.ts'

/** Holds the option of the last start, once that has differed from 1. */
export const MIN_ISR_FILE = 'min-isr.properties'
const RETRY_MS = 2_000

const configOf = (kit: Kit) => present(kit.brokers()[0], 'a ready cluster has a broker').config
const optionOf = (kit: Kit): string => staticMinIsr(configOf(kit))

async function setOption(kit: Kit, option: string): Promise<void> {
  const image = kit.image()
  if (image === undefined || !isElrEnabled(image) || clusterMinIsr(image) === option) return
  await alterConfigs(kit.client(), { type: 'broker', name: '' }, new Map([[MIN_ISR, option]]))
}

/** After a crash, the controller may reject the change until all leaders are elected. */
export async function restoreMinIsr(kit: Kit, value = optionOf(kit)): Promise<void> {
  const leaderless = () => kit.image()?.countPartitions({ by: 'leader', brokerId: -1 }) ?? 0
  for (;;) {
    const before = leaderless()
    try {
      return await setOption(kit, value)
    } catch (why) {
      if (!(why instanceof KafkaError && why.code === 'POLICY_VIOLATION')) throw why
      await sleep(kit.world.clock, RETRY_MS)
      if (leaderless() >= before) throw why
    }
  }
}

/** A value that a client has set stays until the option changes. */
export async function applyChangedMinIsr(
  kit: Kit,
  disk: Disk,
  dataDir: string,
  log: Logger,
): Promise<void> {
  const file = join(dataDir, MIN_ISR_FILE)
  const option = optionOf(kit)
  // A crash may have left the file empty, and then the value in force is unknown.
  if (option === (exists(disk, file) ? storedProperties(disk, file).get(MIN_ISR) : '1')) {
    const image = kit.image()
    return image && checkMinIsr(configOf(kit), image, log)
  }
  await restoreMinIsr(kit)
  disk.writeFile(file, Buffer.from(`${MIN_ISR}=${option}\n`))
}
