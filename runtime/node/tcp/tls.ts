/** Connects to other nodes with TLS. New connections use the key and trust stores as they are now. */

import type { ConnectionOptions } from 'node:tls'
import type { LayeredConfig } from '../../../actors/config/config.ts'
import type { Clock } from '../../../actors/ports/clock.ts'
import type { Logger } from '../../../actors/ports/logger.ts'
import type { Dial } from '../../../transport/tcp/dial.ts'
import { checkStores, secureContextOf } from '../../../transport/tcp/tls.ts'
import { errorMessage } from '../../../util/error-message.ts'
import { dialTls } from '../../client/tls-dial.ts'
import { misconfigured } from '../../config/config-error.ts'
import { tlsTowards } from '../../config/listener-security.ts'
import { type Renewals, renewalOf } from '../../system/certificate-renewal.ts'

type Ports = { config(): LayeredConfig; clock: Clock; log: Logger; renewals?: Renewals }

function optionsOf(listener: string, settings: ReturnType<typeof tlsTowards>): ConnectionOptions {
  const { checkServerIdentity, ...context } = settings
  try {
    const secureContext = secureContextOf(context)
    return { secureContext, ...(checkServerIdentity && { checkServerIdentity }) }
  } catch (why) {
    return misconfigured(`ssl.keystore.location of ${listener}: ${errorMessage(why)}`)
  }
}

/** Accepts any certificate. Only for a request that has no secret, and whose response gives no access. */
export const unverifiedDial = (config: LayeredConfig, listener: string): Dial =>
  dialTls({ ...optionsOf(listener, tlsTowards(config, listener)), rejectUnauthorized: false })

/** @throws ConfigError */
export function renewedDial(listener: string, { config, clock, log, renewals }: Ports): Dial {
  const read = (from = config()) => tlsTowards(from, listener)
  const first = read()
  let dial = dialTls(optionsOf(listener, first))
  const renewal = renewalOf(first, {
    clock,
    read,
    check: checkStores,
    renew(settings) {
      dial = dialTls(optionsOf(listener, settings))
    },
    failed: (why) => log.error({ why }, 'connections to other nodes keep the old stores'),
  })
  // If the node has a listener of that name, that one has the same stores.
  if (!renewals?.has(listener)) renewals?.set(listener, renewal)

  return (address, events) => {
    renewal.beforeHandshake()
    return dial(address, events)
  }
}
