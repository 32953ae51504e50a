/**
 * Scenarios for the admin commands, on any cluster: Samsa's suite and that of Apache Kafka run the
 * same scenarios.
 */

import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import { startSamsa } from '../../../support/launch/samsa.ts'

type Ended = { code: number | null; lines: string[]; errors: string[] }
type Samsa = (args: string[], input?: string | Buffer) => Promise<Ended>

export const samsaOn =
  (bootstrapServers: string): Samsa =>
  async (args, input = '') => {
    const env = { KAFKA_BOOTSTRAP_SERVERS: bootstrapServers }
    const program = startSamsa(args, { env, input })
    const code = await program.exited
    return { code, lines: program.lines, errors: program.errors }
  }

/** The columns of a table, without its padding. */
const cells = (line = ''): string[] => line.trim().split(/\s+/)

export async function succeeded(ending: Promise<Ended>): Promise<string[]> {
  const { code, lines, errors } = await ending
  assert.is(code, 0, errors.join('\n'))
  return lines
}

export async function refused(ending: Promise<Ended>): Promise<string> {
  const { code, lines, errors } = await ending
  assert.is(code, 1)
  assert.equal(lines, [])
  assert.is(errors.length, 1, errors.join('\n'))
  return errors[0] ?? ''
}

/** @param cluster gives its addresses once it runs */
export function addDailyScenarios(test: Test, cluster: () => { servers: string }): void {
  const samsa: Samsa = (args, input) => samsaOn(cluster().servers)(args, input)

  test('a topic is created, described, enlarged and deleted', async () => {
    const create = ['topics', 'create', 'orders', '-p', '3', '--config', 'retention.ms=3600000']
    const [created = ''] = await succeeded(samsa(create))
    assert.match(created, /^created orders with 3 partitions/)
    const [head, ...rows] = await succeeded(samsa(['topics']))
    assert.equal(cells(head).slice(0, 2), ['TOPIC', 'PARTITIONS'])
    assert.equal(
      rows.map((row) => cells(row).slice(0, 2)),
      [['orders', '3']],
    )
    await succeeded(samsa(['topics', 'alter', 'orders', '--partitions', '4']))
    const [json] = await succeeded(samsa(['topics', 'describe', 'ord*', '--json']))
    const [described] = JSON.parse(json ?? '')
    assert.is(described.partitions.length, 4)
    assert.equal(described.config['retention.ms'], '3600000')
    assert.match(await refused(samsa(create)), 'TOPIC_ALREADY_EXISTS')
    assert.match(await refused(samsa(['topics', 'order'])), 'did you mean orders?')
    assert.equal(await succeeded(samsa(['topics', 'delete', 'orders'])), ['deleted orders'])
    assert.match(await refused(samsa(['consume', 'orders', '--json'])), 'does not exist')
  })

  test('indented records are written, with their times', async () => {
    await succeeded(
      samsa(['topics', 'create', 'indented', '-p', '1', '--config', 'retention.ms=-1']),
    )
    const input = JSON.stringify({ value: { id: 1 }, timestamp: '2024-01-02T03:04:05Z' }, null, 2)
    await succeeded(samsa(['produce', 'indented', '--from-json'], input))
    const [line = ''] = await succeeded(samsa(['consume', 'indented', '--json']))
    const { value, timestamp } = JSON.parse(line)
    assert.equal([value, timestamp], ['{"id":1}', Date.UTC(2024, 0, 2, 3, 4, 5)])
  })

  test('lines become records with keys, and come back in the order of their partition', async () => {
    await succeeded(samsa(['topics', 'create', 'lines', '-p', '1']))
    const input = 'a:one\nb:two\r\na:three'
    const produce = ['produce', 'lines', '--key-separator', ':', '--header', 'from=test']
    assert.equal(await succeeded(samsa(produce, input)), ['wrote 3 records to lines'])
    assert.equal(await succeeded(samsa(['consume', 'lines'])), ['one', 'two', 'three'])
    const format = ['--format', '%o %k=%s (%h)\\n']
    const last = await succeeded(samsa(['consume', 'lines', '--from', '-2', ...format]))
    assert.equal(last, ['1 b=two (from=test)', '2 a=three (from=test)'])
    assert.equal(await succeeded(samsa(['consume', 'lines', '-n', '1', '-K', '/'])), ['a/one'])
    assert.match(await refused(samsa(produce, 'no key')), 'No key separator found on line number 1')
  })

  test('all lines before an invalid one are written', async () => {
    const inputs = [
      [['--key-separator', ':'], 'a:one\nno key\n'],
      [['--from-json'], Buffer.from('{"value":"one"}\n{"value":"gr\xfcn"}\n', 'latin1')],
    ] as const
    for (const [at, [options, input]] of inputs.entries()) {
      const error = await refused(samsa(['produce', `halted-${at}`, ...options], input))
      assert.match(error, 'stopped after writing 1 record')
      assert.equal(await succeeded(samsa(['consume', `halted-${at}`])), ['one'])
    }
  })

  test('JSON copies every record as it is, also bytes that are no text', async () => {
    const bytes = Buffer.from([0x00, 0xff, 0x0a, 0x80])
    await succeeded(samsa(['produce', 'originals', '--whole', '--key', 'k'], bytes))
    await succeeded(samsa(['produce', 'originals', '--key', 'k', '--tombstone']))
    const originals = await succeeded(samsa(['consume', 'originals', '--json']))
    await succeeded(samsa(['produce', 'copies', '--from-json'], originals.join('\n')))
    const copies = await succeeded(samsa(['consume', 'copies', '--json']))
    const contents = (lines: string[]) =>
      lines.map((line) => ({ ...JSON.parse(line), topic: '', partition: 0, offset: 0 }))
    assert.equal(contents(copies), contents(originals))
    assert.is(JSON.parse(copies[0] ?? '').valueBase64, bytes.toString('base64'))
    assert.is(JSON.parse(copies[1] ?? '').value, null)
  })

  test('a group is moved, its lag is counted, and it is deleted', async () => {
    await succeeded(samsa(['topics', 'create', 'bills', '-p', '2']))
    await succeeded(samsa(['produce', 'bills', 'a', 'b', 'c', 'd']))
    await succeeded(samsa(['groups', 'reset', 'billing', '--topic', 'bills', '--to', 'end']))
    const lag = async () => {
      const [json] = await succeeded(samsa(['lag', 'billing', '--json']))
      return JSON.parse(json ?? '')[0].partitions.map((partition: { lag: number }) => partition.lag)
    }
    assert.equal(await lag(), [0, 0])
    await succeeded(samsa(['groups', 'reset', 'billing', '--to', 'beginning', '--dry-run']))
    assert.equal(await lag(), [0, 0])
    await succeeded(samsa(['groups', 'reset', 'billing', '--to', '1', '-p', '1']))
    assert.equal(await lag(), [0, 1])
    const [described] = await succeeded(samsa(['groups', 'billing', '--json']))
    assert.ok(JSON.parse(described ?? '')[0].diagnosis.summary, 'any cluster gives a diagnosis')
    const unread = await succeeded(samsa(['consume', 'bills', '--group', 'billing']))
    assert.equal(unread, ['d'])
    assert.equal(await lag(), [0, 0])
    const [, group] = await succeeded(samsa(['groups']))
    assert.equal(cells(group), ['billing', 'classic', 'Empty', '0'])
    assert.equal(await succeeded(samsa(['groups', 'delete', 'bill*'])), ['deleted billing'])
    assert.match(await refused(samsa(['lag', 'billing'])), 'group billing does not exist')
  })

  test('configurations are set, shown and deleted', async () => {
    await succeeded(samsa(['topics', 'create', 'users']))
    const configs = (...args: string[]) => samsa(['configs', 'topic', 'users', ...args])
    await succeeded(configs('cleanup.policy=compact', 'retention.ms=1000'))
    assert.equal(await succeeded(configs('cleanup.policy')), ['compact'])
    await succeeded(configs('--delete', 'retention.ms'))
    assert.equal(await succeeded(configs('retention.ms')), ['604800000'])
    assert.match(await refused(configs('retention')), 'did you mean retention.')
    assert.match(await refused(configs('retention.ms=soon')), 'INVALID_CONFIG')
    assert.match(await refused(configs('=1000')), '=1000: write name=value')
  })

  test('nodes shows the brokers and who leads the metadata quorum', async () => {
    const [json] = await succeeded(samsa(['nodes', '--json']))
    const { nodes } = JSON.parse(json ?? '')
    assert.equal(
      nodes.map(({ address }: { address: string }) => address),
      cluster().servers.split(','),
    )
    assert.is(nodes.filter(({ quorum }: { quorum: string }) => quorum === 'leader').length, 1)
  })

  test('the last brokers are not drained, and only a voter is removed', async () => {
    const ids = cluster()
      .servers.split(',')
      .map((_, at) => String(at + 1))
    assert.match(await refused(samsa(['nodes', 'drain', ...ids])), 'too few brokers remain')
    assert.match(await refused(samsa(['nodes', 'remove-controller', '9'])), 'node 9 is not a voter')
    assert.equal(await succeeded(samsa(['nodes', 'add-controller', '1'])), [
      'controller 1 is a voter already',
    ])
  })
}
