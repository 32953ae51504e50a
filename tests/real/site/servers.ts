/** The two NATS servers that a site already runs, with certificates from its own authority. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { machineCertificate, newKey, siteAuthority } from '../../../testkit/security/certificate.ts'
import { until } from '../../support/hang.ts'
import { blocksOf, type Site } from './site.ts'

export const natsHosts = ['nats1.example.org', 'nats2.example.org']
export const INIT = blocksOf('own-nats', "Using your site's NATS")[0]!.trim()

export async function startServers(site: Site, logins: string, { hasTls = true } = {}) {
  const nowMs = Date.now()
  const authority = siteAuthority('The site', nowMs)
  writeFileSync(join(site.desk, 'site-ca.pem'), authority.certificate)
  const servers = natsHosts.map((host) => {
    const [key, path] = [newKey(), join(site.desk, host)]
    writeFileSync(
      `${path}.pem`,
      key + machineCertificate(authority, { host, key, days: 30, nowMs }),
    )
    const tls = `tls { cert_file: "${path}.pem", key_file: "${path}.pem", timeout: 30 }`
    const config = `${hasTls ? tls : 'authorization { timeout: 30 }'}
      cluster { name: site, port: 6222, routes: ["nats://${natsHosts[0]}:6222"] }\n${logins}`
    writeFileSync(`${path}.conf`, config)
    return site.host(host).start(`nats-server -c ${path}.conf`)
  })
  await until(() =>
    servers.every(({ errors }) => errors.join().includes('Route connection created')),
  )
  return servers
}
