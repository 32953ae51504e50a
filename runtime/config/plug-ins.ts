/** Java classes cannot be loaded. That causes only a warning, unless the class would keep out clients. */
import { misconfigured } from './config-error.ts'
import type { Settings } from './listener-settings.ts'

/** @throws ConfigError */
export function refusePlugIns(
  { of }: Settings,
  { hasAcls, checksCertificates }: { hasAcls: boolean; checksCertificates: boolean },
): void {
  const deciding = [
    // ACLs that deny would be written for the names that this class gives.
    ...(hasAcls ? [of('principal.builder.class')] : []),
    ...(checksCertificates ? [of('ssl.engine.factory.class')] : []),
  ]
  for (const { name, value } of deciding) {
    if (!value || value.startsWith('org.apache.kafka.common.security.')) continue
    misconfigured(`${name}: Java classes such as ${value} cannot be loaded; remove it`)
  }
  const { name, value } = of('ssl.trustmanager.algorithm')
  if (checksCertificates && value && !/^(Sun)?(PKIX|X\.?509)$/i.test(value)) {
    misconfigured(`${name}: ${value} needs a Java provider, which cannot be loaded; remove it`)
  }
}
