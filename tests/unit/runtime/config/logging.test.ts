/** Log lines for machines and for people. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createLogger } from '../../../../runtime/system/logging.ts'
import { systemRandom } from '../../../../runtime/system/random.ts'

const test = suite('logging')

test('JSON output has one object per line, with ids as fields', () => {
  const lines: string[] = []
  const log = createLogger({ level: 'info', json: true, write: (line) => lines.push(line) })
  log.child({ node: 2 }).info({ brokerId: 3, to: 'fenced' }, 'broker fenced')
  log.debug({}, 'below the level')
  assert.is(lines.length, 1)
  const { time, ...entry } = JSON.parse(lines[0]!)
  assert.type(time, 'number')
  assert.equal(entry, { level: 30, node: 2, brokerId: 3, to: 'fenced', msg: 'broker fenced' })
})

test('text output has the message, the fields and the stack of an error', () => {
  const lines: string[] = []
  const log = createLogger({ level: 'info', json: false, write: (line) => lines.push(line) })
  log.warn({ topic: 'a b', err: new Error('disk full') }, 'append failed')
  assert.match(lines[0]!, 'append failed')
  assert.match(lines[0]!, '"a b"')
  assert.match(lines[0]!, 'Error: disk full\n    at ')
})

test('text of users can neither steer a terminal nor fake a line', () => {
  const id = 'a\x1b[2J\x9b2J\u202e\nfake'
  for (const json of [false, true]) {
    const lines: string[] = []
    const log = createLogger({ level: 'info', json, write: (line) => lines.push(line) })
    const err = new Error(`no group ${id}`)
    log.warn({ groupId: id, word: '\x1b[2J', ids: [id], [id]: 1, err }, `member ${id} left`)
    const [line = ''] = lines
    for (const raw of ['\x1b[2J', '\x9b', '\u202e', '\nfake']) assert.not.match(line, raw)
    assert.match(line, 'member a\\u001b[2J\\u009b2J\\u202e\\nfake left')
    if (json) assert.is(JSON.parse(line).groupId, id)
  }
})

test('UUIDs have 22 characters, do not begin like an option, and all differ', () => {
  const drawn = Array.from({ length: 2_000 }, () => systemRandom.uuid())
  assert.ok(drawn.every((uuid) => /^[A-Za-z0-9_][A-Za-z0-9_-]{21}$/.test(uuid)))
  assert.is(new Set(drawn).size, drawn.length)
})

test.run()
