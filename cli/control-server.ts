import { hostNamesOf } from '../runtime/config/console.ts'
import type { Cluster } from '../testkit/cluster/type.ts'
import type { ControlServer } from '../testkit/control-port/server.ts'
import { UserError } from '../util/user-error.ts'
import type { ClusterArguments } from './cluster-arguments.ts'

/** A short token could be guessed, because wrong ones are not slowed down. */
function chosenToken(): string | undefined {
  const token = process.env['SAMSA_CONTROL_TOKEN']
  if (!token || /^[!-~]{16,}$/.test(token)) return token || undefined
  throw new UserError('SAMSA_CONTROL_TOKEN: give at least 16 characters of ASCII, without blanks')
}

/** Serves the test kit over HTTP, if `--control` asks for it. */
export async function startControlServer(
  cluster: Cluster,
  { control, allowHost = [] }: ClusterArguments,
): Promise<ControlServer | undefined> {
  if (control === undefined) return undefined
  const { serveControl } = await import('../testkit/control-port/server.ts')
  const at = control === true ? '0' : control
  return serveControl(cluster, at, hostNamesOf('--allow-host', allowHost), chosenToken())
}
