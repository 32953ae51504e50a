/** Clusters whose clients use TLS. The nodes of both systems talk to each other without it. */

import { createAuthority } from '../../../runtime/system/certificates.ts'
import { keyStoreOf } from '../../../testkit/security/access.ts'

const properties = {
  ...keyStoreOf(createAuthority().issue('broker')),
  // Each would prefer another one.
  'ssl.cipher.suites': 'TLS_AES_128_GCM_SHA256',
}

export const withTls = { Kafka: properties, Samsa: properties }

export const usesTls = (extra: Record<string, string>): boolean => 'ssl.keystore.key' in extra

/** The load generator uses TLS if its servers begin with `SSL://`. */
export const bootstrapOf = (addresses: string[], extra: Record<string, string>): string =>
  `${usesTls(extra) ? 'SSL://' : ''}${addresses.join()}`
