/** The two NATS servers that a site already runs, with certificates from its own authority. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { machineCertificate, newKey, siteAuthority } from '../../../runtime/system/certificates.ts'
import { until } from '../../support/hang.ts'
import { blocksOf, type Site } from './site.ts'

export const natsHosts = ['nats1.example.org', 'nats2.example.org']
export const INIT = blocksOf('own-nats', "Using your site's NATS")[0]!.trim()

const PEM = '/etc/nats/server.pem'
/** The servers run as the user nats, as Debian's do. `runuser` needs the file for PAM. */
const PREPARE = `useradd --system --user-group nats
  mkdir -p /etc/nats /etc/pam.d /var/lib/services; touch /etc/nats/nats-account.conf
  install -d -o nats /var/lib/jwt
  printf '%s required pam_permit.so\\n' auth account session >/etc/pam.d/runuser`

export async function startServers(site: Site, logins: string, { hasTls = true } = {}) {
  const nowMs = Date.now()
  const authority = siteAuthority('The site', nowMs)
  writeFileSync(join(site.desk, 'site-ca.pem'), authority.certificate)
  const tls = `tls { cert_file: "${PEM}", key_file: "${PEM}", timeout: 30 }`
  const config = `${hasTls ? tls : 'authorization { timeout: 30 }'}
    cluster { name: site, port: 6222, routes: ["nats://${natsHosts[0]}:6222"] }\n${logins}`
  const servers = await Promise.all(
    natsHosts.map(async (host) => {
      const [key, path] = [newKey(), join(site.desk, host)]
      writeFileSync(
        `${path}.pem`,
        key + machineCertificate(authority, { host, key, days: 30, nowMs }),
      )
      writeFileSync(`${path}.conf`, config)
      await site.host(host).run(`${PREPARE}
        install -o nats -m 600 ${path}.pem ${PEM}; install -m 644 ${path}.conf /etc/nats/nats.conf`)
      // `/usr/bin` avoids the stand-in for setpriv, which does not change the user.
      const server = site
        .host(host)
        .start(
          '/usr/bin/setpriv --reuid nats --regid nats --clear-groups nats-server -c /etc/nats/nats.conf',
        )
      await site.host(host).run(`echo ${server.child.pid} >/var/lib/services/nats-server.pid`)
      return server
    }),
  )
  await until(() =>
    servers.every(({ child, errors }) => {
      if (child.exitCode !== null) throw new Error(`NATS has ended: ${errors.join('\n')}`)
      return errors.join().includes('Route connection created')
    }),
  )
  return servers
}
