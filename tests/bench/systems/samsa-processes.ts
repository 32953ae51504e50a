/** Samsa as `foreman start` runs it: a process for each node, and a NATS server unless they use TCP. */

import { createMembers } from '../../support/launch/members.ts'
import { startNats } from '../../support/launch/nats.ts'
import { samsaLauncher } from '../../support/launch/nodes.ts'
import { freePort } from '../../support/ports.ts'
import { last, root } from '../../support/processes.ts'
import { natsServer, natsServerTuning } from '../go-programs.ts'
import { writeNodeFiles } from './node-files.ts'
import { cliOf } from './samsa-command.ts'
import { type Cluster, nodeIds, type System } from './system.ts'

export const samsaCli = cliOf(root)

export function startTunedNats(from: number | string[], logFile: string, name = natsServer) {
  const env = Object.fromEntries(natsServerTuning.map((variable) => variable.split('=')))
  return last(startNats(from, { env, logFile, cwd: process.cwd() }, name))
}

/**
 * @param cli the file of the command
 * @param wrapper a command that replaces itself with the node, such as `env`
 */
export const processesOf = (
  cli: string,
  form: 'processes' | 'tcp' = 'processes',
  wrapper: readonly string[] = [],
): System => ({
  name: 'Samsa',
  form,
  async create(dir, extra = {}): Promise<Cluster> {
    const port = await freePort()
    const { files, bootstrap, scramAddress } = await writeNodeFiles(dir, {
      ...(form === 'tcp' ? { 'inter.node.link': 'tcp' } : { 'nats.servers': `127.0.0.1:${port}` }),
      ...extra,
    })
    const beginNats = () => (form === 'tcp' ? undefined : startTunedNats(port, `${dir}/nats.log`))
    let nats = beginNats()
    const samsa = samsaLauncher(cli)
    await samsa.format(files)
    const commandOf = (id: number) => [...wrapper, ...samsa.nodeCommand(files[id - 1]!)]
    const members = createMembers(nodeIds, commandOf, dir)
    async function killAll() {
      await members.killAll()
      await nats?.kill()
    }
    members.startAll()
    return {
      ...members,
      bootstrap,
      scramAddress,
      pids: () => [...members.pids(), ...(nats ? [nats.child.pid!] : [])],
      async start() {
        nats = beginNats()
        members.startAll()
      },
      killAll,
      async stopAll(timeoutMs) {
        await members.stopAll(timeoutMs)
        await nats?.kill()
      },
      restart: async (id) => members.start(id),
      close: killAll,
    }
  },
})

export const samsaProcesses = processesOf(samsaCli)
export const samsaOverTcp = processesOf(samsaCli, 'tcp')
