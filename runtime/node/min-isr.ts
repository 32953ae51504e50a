/**
 * With eligible leader replicas, the cluster's default of min.insync.replicas overrides a broker's own value. A new
 * cluster takes that default from the file of its active controller, which often lacks the line.
 */
import type { BrokerHost } from '../../actors/apis/hosts/broker.ts'
import type { LayeredConfig } from '../../actors/config/config.ts'
import { staticMinIsr } from '../../actors/controller/min-isr.ts'
import { clusterMinIsr, isElrEnabled, MIN_ISR } from '../../actors/metadata/elr-version.ts'
import type { MetadataImage, MetadataListener } from '../../actors/metadata/image.ts'
import type { Logger } from '../../actors/ports/logger.ts'
import { rethrowIfBroken } from '../../util/invariant.ts'
import { alterBrokerDefaults } from './broker-defaults.ts'

/** Once a cluster has topics, its operator may have lowered the default on purpose. */
export const shouldRaiseMinIsr = (config: LayeredConfig, image: MetadataImage): boolean =>
  isElrEnabled(image) &&
  image.partitionCount() === 0 &&
  clusterMinIsr(image) === '1' &&
  Number(staticMinIsr(config)) > 1

/** Makes the broker's own value the cluster's default. Otherwise one disk could lose a write with acks=all. */
export async function raiseMinIsr(host: BrokerHost, log: Logger): Promise<void> {
  const { config, image } = host
  // If the change fails, the check below warns.
  await alterBrokerDefaults(host, new Map([[MIN_ISR, staticMinIsr(config)]])).catch(rethrowIfBroken)
  checkMinIsr(config, image(), log)
}

export function checkMinIsr(config: LayeredConfig, image: MetadataImage, log: Logger): void {
  if (!isElrEnabled(image)) return
  const own = config.layers(MIN_ISR).find(({ source }) => source === 'static')?.value
  const inForce = clusterMinIsr(image)
  if (own === undefined || inForce === undefined || Number(own) === Number(inForce)) return
  log.warn(
    { own, inForce },
    `${MIN_ISR}=${own} of this broker has no effect, because the cluster's default is ${inForce}; ` +
      `to change that, run samsa configs broker ${MIN_ISR}=${own}`,
  )
}

export const warnOfOverriddenMinIsr =
  (config: LayeredConfig, log: Logger): MetadataListener =>
  (image, { fromSnapshot, featuresChanged }) => {
    if ((fromSnapshot || featuresChanged) && !shouldRaiseMinIsr(config, image))
      checkMinIsr(config, image, log)
  }
