/**
 * Lets a listener use new certificates while it runs: those that an administrator names by
 * `listener.name.<name>.ssl.keystore.location`, and those that replace the files.
 */

import type { LayeredConfig } from '../../actors/config/config.ts'
import type { Clock } from '../../actors/ports/clock.ts'
import type { Logger } from '../../actors/ports/logger.ts'
import { errorMessage } from '../../transport/error-message.ts'
import type { Handshakes, NameOfSubject, TlsSettings } from '../../transport/tcp/tls.ts'
import { misconfigured } from '../config/config-error.ts'
import { type Renewals, renewalOf } from '../system/renewal.ts'

/**
 * @param read the settings as they are now, or would be after a change
 * @throws ConfigError if they cannot be used
 */
export async function renewedHandshakes(
  listener: string,
  read: (changed?: LayeredConfig) => TlsSettings,
  { clock, log, renewals }: { clock: Clock; log: Logger; renewals?: Renewals },
  nameOfSubject?: NameOfSubject,
): Promise<Handshakes> {
  const { checkStores, tlsHandshakes } = await import('../../transport/tcp/tls.ts')
  const first = read()
  let handshakes: Handshakes
  try {
    handshakes = tlsHandshakes(
      first,
      (address, why, level) => log[level]({ address, why }, 'connection closed: no TLS handshake'),
      nameOfSubject,
    )
  } catch (why) {
    return misconfigured(
      `ssl.keystore.location: its key, its password or ssl.cipher.suites cannot be used: ${errorMessage(why)}`,
    )
  }

  const renewal = renewalOf<TlsSettings>(first, {
    clock,
    read,
    check: checkStores,
    renew(settings) {
      handshakes.renew(settings)
      log.info({ listener }, 'new connections get the new certificate')
    },
    failed: (why) =>
      log.error({ listener, why }, 'new certificate cannot be used; the old one stays'),
  })
  renewals?.set(listener, renewal)

  return {
    ...handshakes,
    begin(accepted, secured) {
      renewal.beforeHandshake()
      handshakes.begin(accepted, secured)
    },
  }
}
