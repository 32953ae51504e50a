/**
 * Lets a listener use new certificates while it runs: those that an administrator names by
 * `listener.name.<name>.ssl.keystore.location`, and those that replace the files.
 */

import type { Clock } from '../../actors/ports/clock.ts'
import type { Logger } from '../../actors/ports/logger.ts'
import { errorMessage } from '../../transport/error-message.ts'
import type { Handshakes, NameOfSubject, TlsSettings } from '../../transport/tcp/tls.ts'
import { misconfigured } from '../config/config-error.ts'
import { renewalOf } from '../system/renewal.ts'

/** @throws ConfigError in place of OpenSSL's error */
export function usingStores<T>(work: () => T): T {
  try {
    return work()
  } catch (why) {
    return misconfigured(
      `ssl.keystore.location: its key, its password or ssl.cipher.suites cannot be used: ${errorMessage(why)}`,
    )
  }
}

/**
 * @param read the settings as they are now
 * @throws ConfigError if they cannot be used
 */
export async function renewedHandshakes(
  listener: string,
  read: () => TlsSettings,
  { clock, log }: { clock: Clock; log: Logger },
  nameOfSubject?: NameOfSubject,
): Promise<Handshakes & { certificates(): string }> {
  const { tlsHandshakes } = await import('../../transport/tcp/tls.ts')
  let used = read()
  const handshakes = usingStores(() =>
    tlsHandshakes(
      used,
      (address, why, level) => log[level]({ address, why }, 'connection closed: no TLS handshake'),
      nameOfSubject,
    ),
  )

  const look = renewalOf(used, {
    clock,
    read,
    renew(settings) {
      handshakes.renew(settings)
      used = settings
      log.info({ listener }, 'new connections get the new certificate')
    },
    failed: (why) =>
      log.error(
        { listener, why: errorMessage(why) },
        'new certificate cannot be used; the old one stays',
      ),
  })

  return {
    ...handshakes,
    certificates() {
      look()
      return String(used.cert)
    },
    begin(accepted, secured) {
      look()
      handshakes.begin(accepted, secured)
    },
  }
}
