/** `samsa node --validate`: finds the mistakes that a node would meet only during its start. */
import { createSecureContext } from 'node:tls'
import { misconfigured } from '../runtime/config/config-error.ts'
import { consoleAddressesOf } from '../runtime/config/console.ts'
import { securityOf } from '../runtime/config/listener-security.ts'
import { readPem } from '../runtime/config/pem.ts'
import type { NodeConfig } from '../runtime/config/types.ts'
import { errorMessage } from '../transport/error-message.ts'
import { contextOf } from '../transport/tcp/tls.ts'

function attempt(subject: string, work: () => unknown): void {
  try {
    work()
  } catch (why) {
    misconfigured(`${subject}: ${errorMessage(why)}`)
  }
}

/** It opens no port and no log directory, because the node may run. @throws ConfigError */
export function validate(node: NodeConfig): void {
  for (const { name, host, port } of [...node.listeners.broker, ...node.listeners.controller]) {
    const { tls } = securityOf(node, name)
    if (tls) attempt(`the stores of ${name}`, () => createSecureContext(contextOf(tls)))
    if (
      port > 0 &&
      consoleAddressesOf(node.config).some((own) => own.port === port && own.host === host)
    )
      misconfigured(`console.listeners: ${name} has port ${port}; choose another one`)
  }
  for (const name of ['nats.tls.ca.file', 'nats.tls.cert.file', 'nats.tls.key.file']) {
    const file = node.config.text(name)
    if (file && node.links.nats) attempt(name, () => readPem(file))
  }
}
