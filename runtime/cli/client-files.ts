/**
 * Writes the files that clients need to use a cluster that `samsa start --security` has started.
 */
import { writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Cluster } from '../embedded/cluster/type.ts'
import { temporaryFolder } from '../system/temporary-folder.ts'

export type ClientFiles = {
  kcat: string
  java: string
  /** As `java`, for the user `admin`. */
  admin: string
  /** Called when the cluster is closed. Files beside the cluster's data stay. */
  remove(): void
}

/** A value in kcat's file is one line, so PEM goes into files: the property of such a file, and its name. */
const pemFiles: Partial<Record<string, [property: string, file: string]>> = {
  'ssl.ca.pem': ['ssl.ca.location', 'ca.pem'],
  'ssl.key.pem': ['ssl.key.location', 'client.key'],
  'ssl.certificate.pem': ['ssl.certificate.location', 'client.pem'],
  'ssl.truststore.certificates': ['ssl.truststore.location', 'ca.pem'],
}

/** @param folder of the cluster; absent if that is temporary */
export function writeClientFiles(cluster: Cluster, folder: string | undefined): ClientFiles {
  const access = cluster.access()
  const { path: into, remove } =
    folder === undefined ? temporaryFolder(() => {}) : { path: folder, remove() {} }
  const write = (name: string, text: string): string => {
    const path = resolve(into, name)
    writeFileSync(path, text, { mode: 0o600 })
    return path
  }
  const properties = (name: string, values: Record<string, string>): string => {
    const lines = Object.entries(values).map(([key, value]) => {
      const [property = key, file] = pemFiles[key] ?? []
      return `${property}=${file ? write(file, value) : value.replaceAll('\n', '\\n')}\n`
    })
    return write(name, lines.join(''))
  }
  return {
    kcat: properties('kcat.conf', access.librdkafka),
    java: properties('client.properties', access.java),
    admin: properties('admin.properties', cluster.access('admin').java),
    remove,
  }
}
