/** A suite of the client matrix: each client of one language plays all scenarios. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { jvmArgs } from '../../support/jvm.ts'
import { clientFolder, type Peer, peersFolder, skipOneUnless } from '../../support/peers.ts'
import { root } from '../../support/processes.ts'
import { realSuite } from '../../support/real-suite.ts'
import { rowsOf } from '../../support/run.ts'
import { type Client, startClient } from './client.ts'
import { story } from './story.ts'

export type Candidate = { peers: Peer[]; command: string[]; env?: NodeJS.ProcessEnv }

export const program = (name: string) => fileURLToPath(new URL(`matrix/${name}`, import.meta.url))

export const kafkajs: Candidate = {
  peers: [],
  command: [process.execPath, program('kafkajs.mjs')],
}

export const confluentKafkajs: Candidate = {
  peers: ['confluent-node'],
  command: [process.execPath, program('confluent-kafkajs.mjs')],
  env: { NODE_PATH: join(clientFolder('confluent_node'), 'node_modules') },
}

export const platformatic: Candidate = {
  peers: ['platformatic-kafka'],
  command: [process.execPath, program('platformatic.mjs')],
  env: { NODE_PATH: join(peersFolder, 'node_modules') },
}

export const confluentPython: Candidate = {
  peers: ['python-clients'],
  command: ['python3', program('confluent.py')],
  env: { PYTHONPATH: join(clientFolder('python'), 'packages') },
}

export const franz: Candidate = {
  peers: ['go-clients'],
  command: [join(clientFolder('go'), 'clients'), 'franz'],
}

export const javaClient = (release: 'java_2' | 'java_4'): Candidate => ({
  peers: ['javac', 'java-clients'],
  command: ['java', '-Xmx256m', ...jvmArgs(clientFolder(release), program('java/Matrix.java'))],
})

/**
 * Returns the releases of a client in the table of `docs/guide/clients.md`. `2.` stands for every 2.x.
 */
function documented(client: string): string[] {
  const rows = readFileSync(join(root, 'docs/guide/clients.md'), 'utf8').split('\n')
  const row = rows.find((one) => one.startsWith(`| ${client} |`))
  if (row === undefined) return []
  return row
    .split('|')[3]!
    .split(',')
    .map((release) => release.trim().replace(/x$/, ''))
}

/**
 * @param candidates clients by their short name, which is also the prefix of their topics. All but the
 * first play only in `npm run test:all`.
 */
export function playStory(language: string, candidates: Record<string, Candidate>) {
  const test = realSuite(`client matrix, ${language}`)
  let cluster: Cluster
  test.before(async () => {
    cluster = await startCluster({ brokers: 3 })
  })
  test.after(() => cluster.close())

  for (const [prefix, { peers, command, env }] of rowsOf(candidates)) {
    if (!skipOneUnless(prefix, peers)) continue
    let client: Client | undefined
    const connected = () => {
      if (client === undefined) throw new Error(`${prefix} did not connect`)
      return client
    }
    test(`${prefix} connects`, async () => {
      client = await startClient(command, cluster.bootstrapServers, env)
      const { client: name, version } = client.about
      console.log(`\nTOLD ${name} ${version}`)
      const [row] = name.split(',')
      assert.ok(
        documented(row!).some((release) => version.startsWith(release)),
        `docs/guide/clients.md lists ${row} ${version}`,
      )
    })
    for (const { name, needs, play } of story) {
      test(`${prefix} ${name}`, async () => {
        const { about } = connected()
        const lacking = needs.filter((command) => about.lacks.includes(command))
        if (lacking.length === 0) await play({ cluster, client: connected(), prefix })
        else console.log(`\nTOLD ${about.client} has no ${lacking.join(', ')}`)
      })
    }
    test(`${prefix} closes`, async () => {
      assert.is(await connected().close(), 0)
    })
  }
  test.run()
}
