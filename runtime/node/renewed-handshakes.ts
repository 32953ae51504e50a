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

/**
 * @param read the settings as they are now
 * @throws ConfigError if they cannot be used
 */
export async function renewedHandshakes(
  read: () => TlsSettings,
  { clock, log }: { clock: Clock; log: Logger },
  nameOfSubject?: NameOfSubject,
): Promise<Handshakes & { problemWith(other: () => TlsSettings): string | undefined }> {
  const { tlsHandshakes } = await import('../../transport/tcp/tls.ts')
  const first = read()

  function begin(settings: TlsSettings): Handshakes {
    try {
      return tlsHandshakes(
        settings,
        (address, why, level) =>
          log[level]({ address, why }, 'connection closed: no TLS handshake'),
        nameOfSubject,
      )
    } catch (why) {
      return misconfigured(
        `ssl.keystore.location: its key, its password or ssl.cipher.suites cannot be used: ${errorMessage(why)}`,
      )
    }
  }
  const handshakes = begin(first)

  const look = renewalOf(first, {
    clock,
    read,
    renew(settings) {
      handshakes.renew(settings)
      log.info({}, 'new connections get the new certificate')
    },
    failed: (why) =>
      log.error({ why: errorMessage(why) }, 'new certificate cannot be used; the old one stays'),
  })

  return {
    ...handshakes,
    problemWith(other) {
      try {
        begin(other())
        return undefined
      } catch (why) {
        return errorMessage(why)
      }
    },
    begin(accepted, secured) {
      look()
      handshakes.begin(accepted, secured)
    },
  }
}
