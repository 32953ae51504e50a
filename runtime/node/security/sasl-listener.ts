/** Creates the mechanisms of a listener from its settings. Only a listener with OAUTHBEARER loads `jose`. */
import type { Logger } from '../../../actors/ports/logger.ts'
import { oauthBearer } from '../../../actors/security/oauthbearer.ts'
import { type CheckPassword, plainMechanism } from '../../../actors/security/plain.ts'
import type { SaslListener, SaslMechanism } from '../../../actors/security/sasl-authenticator.ts'
import {
  type ScramPorts,
  scramMechanism,
  scramMechanismsOf,
} from '../../../actors/security/scram.ts'
import type { MechanismSettings } from '../../config/listener-sasl.ts'

type Ports = ScramPorts & { log: Logger; checkPassword?: CheckPassword | undefined }

async function loginsOf(
  settings: MechanismSettings,
  ports: Ports,
): Promise<SaslMechanism['begin']> {
  if ('users' in settings) {
    const hasScram = (user: string) => scramMechanismsOf(ports.credentials(), user).length > 0
    return plainMechanism((user) => settings.users.get(user), ports.checkPassword, hasScram)
  }
  if ('scram' in settings) return scramMechanism(settings.scram, ports)
  const { bearerValidator } = await import('./bearer-tokens.ts')
  return oauthBearer(await bearerValidator(settings.bearer, ports), ports)
}

/** @throws ConfigError */
export async function saslListener(
  offered: MechanismSettings[],
  ports: Ports,
): Promise<SaslListener> {
  const mechanisms = new Map<string, SaslMechanism>()
  for (const settings of offered) {
    const { name, sessionMsMax } = settings
    mechanisms.set(name, { begin: await loginsOf(settings, ports), sessionMsMax })
  }
  return {
    mechanisms,
    frameBytesMax: () => ports.config.int('sasl.server.max.receive.size'),
    failureDelayMs: () => ports.config.int('connection.failed.authentication.delay.ms'),
  }
}
