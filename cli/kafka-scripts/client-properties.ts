/** The client properties of a call: from its file, its flags, and the JAAS file of `KAFKA_OPTS`. */

import { readClientFile, rejectMisspelt } from '../../runtime/client/client-file.ts'
import { securityOf } from '../../runtime/client/security.ts'
import { readText } from '../../runtime/config/file-text.ts'
import {
  checkedJaasLineOf,
  loginSectionsOf,
  withoutJaasComments,
} from '../../runtime/config/jaas.ts'
import type { Properties } from '../../runtime/config/types.ts'
import { errorMessage } from '../../util/error-message.ts'
import { UserError } from '../../util/user-error.ts'

/** Kafka's clients use the JAAS section KafkaClient, unless they have `sasl.jaas.config`. */
function withLogin(properties: Properties): Properties {
  const option = /-Djava\.security\.auth\.login\.config==?(\S+)/
  const [, file] = option.exec(process.env['KAFKA_OPTS'] ?? '') ?? []
  const needsLogin =
    /^SASL/i.test(properties.get('security.protocol') ?? '') && !properties.has('sasl.jaas.config')
  if (file === undefined || !needsLogin) return properties
  let text: string
  try {
    text = readText(file, withoutJaasComments)
  } catch (cause) {
    throw new UserError(`KAFKA_OPTS: cannot read ${file}: ${errorMessage(cause)}`, { cause })
  }
  const [login] = loginSectionsOf(file, text).get('KafkaClient') ?? []
  return login
    ? new Map([...properties, ['sasl.jaas.config', checkedJaasLineOf(login)]])
    : properties
}

export function readSettings(
  file: string | undefined,
  more: Properties,
  warn: (line: string) => void,
) {
  const completed = (own: Properties) => withLogin(new Map([...own, ...more]))
  if (file === undefined) {
    const properties = completed(new Map())
    rejectMisspelt(properties)
    return { properties, security: securityOf(properties) }
  }
  const read = readClientFile(file, completed)
  for (const warning of read.warnings) warn(`warning: ${warning}`)
  return read
}
