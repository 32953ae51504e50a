/** Finds the mistakes that would make a service fail, before `samsa install` changes anything. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { consoleAddressesOf } from '../../runtime/config/console.ts'
import { readText, withoutNatsComments } from '../../runtime/config/file-text.ts'
import { registryAddressesOf } from '../../runtime/config/registry.ts'
import { printable } from '../../util/printable.ts'
import { UserError } from '../../util/user-error.ts'
import { checkNats } from '../validate/nats.ts'
import { validate } from '../validate/validate.ts'
import { tryToListen } from './machine.ts'
import type { MachineFiles } from './machine-files.ts'
import { checkRunsInService, isUnitActive, tryProgram } from './system.ts'
import { checkUpdate } from './update.ts'

async function checkFree(addresses: { host: string | null; port: number }[], advice: string) {
  for (const { host, port } of addresses) {
    if ((await tryToListen(host || '0.0.0.0', port)) === 'EADDRINUSE')
      throw new UserError(`another program has port ${port}, and ss -ltnp shows which; ${advice}`)
  }
}

async function checkNatsServer({ path, beforeInstalling }: MachineFiles): Promise<void> {
  checkRunsInService('nats-server')
  const text = readText(join(path, 'nats.conf'), withoutNatsComments)
  const scratch = mkdtempSync(join(tmpdir(), 'samsa-install-'))
  try {
    writeFileSync(join(scratch, 'nats.conf'), beforeInstalling(text))
    const { isOk, errors } = tryProgram('nats-server', '-t', '-c', join(scratch, 'nats.conf'))
    if (!isOk) throw new UserError(`nats-server rejects nats.conf: ${errors}`)
  } finally {
    rmSync(scratch, { recursive: true })
  }
  if (isUnitActive('samsa-nats')) return
  const ports = [...text.matchAll(/^ *listen: ".*:(\d+)"/gm)].map(([, port]) => ({
    host: null,
    port: Number(port),
  }))
  await checkFree(
    ports,
    "if nothing needs it, stop it, as with systemctl disable --now nats-server. To use your site's NATS, write a new directory with samsa init --nats URLS",
  )
}

const natsAdvice = [
  [
    /Authorization Violation/i,
    'The administrator of NATS must first add the account that samsa init has written',
  ],
  [/not signed by a CA/, 'Run samsa init again with --nats URLS --nats-ca FILE'],
] as const

async function checkLogin({ node, clusterId }: MachineFiles): Promise<void> {
  if (!node.links.nats) return
  const { warnings } = await checkNats(node, clusterId).catch((cause: unknown) => {
    if (!(cause instanceof UserError)) throw cause
    const advice = natsAdvice.find(([pattern]) => pattern.test(cause.message))?.[1]
    throw advice ? new UserError(`${cause.message}. ${advice}`, { cause }) : cause
  })
  for (const warning of warnings) console.error(printable(`warning: ${warning}`))
}

export async function checkServices(dir: MachineFiles): Promise<void> {
  const { node } = dir
  const { credsFile } = node.nats
  if (credsFile && !existsSync(credsFile))
    throw new UserError(
      `${credsFile} is missing; get it from the administrator of NATS, who runs nats-account.sh, and put it beside install.sh`,
    )
  await validate(node, {})
  checkRunsInService('samsa')
  if (dir.hasNatsServer) await checkNatsServer(dir)
  else await checkLogin(dir)
  await checkUpdate(dir)
  if (isUnitActive('samsa')) return
  const { broker, controller } = node.listeners
  await checkFree(
    [...broker, ...controller, ...consoleAddressesOf(node.config), ...registryAddressesOf(node)],
    'stop it, or choose another port in node.properties',
  )
}
