import type { Cluster } from '../testkit/cluster/type.ts'
import { privateFiles } from '../testkit/security/private-files.ts'
import { printable } from '../util/printable.ts'

/** Output often ends up in a log, so it gets the path of a generated password. The file ends with the process. */
export function printConsole({ consoleUrl, consolePassword: password }: Cluster): void {
  if (consoleUrl === undefined) return
  const file = password && privateFiles(undefined).write('console.password', `${password}\n`)
  console.error(`console=${consoleUrl}${file ? `  password in ${printable(file)}` : ''}`)
}
