/** A data directory keeps its certificate authority, so that the clients' `ca.pem` outlasts a restart. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { clusterAuthority, type OwnCertificate } from '../../runtime/system/certificates.ts'
import { UserError } from '../../util/user-error.ts'
import { replacePrivately } from './private-files.ts'
import { AUTHORITY_FILE } from './restore.ts'

function authorityIn(path: string): OwnCertificate {
  const text = readFileSync(path, 'utf8')
  try {
    const key = String(createPrivateKey(text).export({ type: 'pkcs8', format: 'pem' }))
    return { key, certificate: new X509Certificate(text).toString() }
  } catch (cause) {
    throw new UserError(
      `${path} is damaged; put it back, or remove it and give all clients the new ca.pem`,
      { cause },
    )
  }
}

/**
 * @param dataDir - absent if the directory ends with the cluster
 * @returns with `keep`, which must wait until the cluster has claimed the directory
 */
export function keptAuthority(dataDir: string | undefined): OwnCertificate & { keep(): void } {
  const path = dataDir && join(dataDir, AUTHORITY_FILE)
  if (path && existsSync(path)) return { ...authorityIn(path), keep() {} }
  const { key, certificate } = clusterAuthority()
  const keep = () => path && replacePrivately(path, key + certificate, { flush: true })
  return { key, certificate, keep }
}
