import { hostNamesOf } from '../config/console.ts'
import type { Cluster } from '../embedded/cluster/type.ts'
import type { ControlServer } from '../embedded/control/server.ts'
import type { ClusterArguments } from './cluster-arguments.ts'

/** Serves the test kit over HTTP, if `--control` asks for it. */
export async function startControlServer(
  cluster: Cluster,
  { control, allowHost = [] }: ClusterArguments,
): Promise<ControlServer | undefined> {
  if (control === undefined) return undefined
  const { serveControl } = await import('../embedded/control/server.ts')
  return serveControl(cluster, control, hostNamesOf('--allow-host', allowHost))
}
