import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { anomaliesOf, RESENT } from './anomalies.ts'
import { createHistory } from './history.ts'
import { differenceOf, type Stored } from './replicas.ts'

/** A word is the value at its offset, and `-` a gap. `!` marks an aborted record, `?` an open one, and `+` a new epoch. */
const logOf = (words: string): Stored[] =>
  words
    .split(' ')
    .map((word, offset): Stored => {
      const producer = word.includes('+') ? '7/1' : '7/0'
      const state = word.includes('!') ? 'aborted' : word.includes('?') ? 'open' : 'committed'
      return { offset, leaderEpoch: 0, producer, key: 'key', value: word[0], state }
    })
    .filter(({ value }) => value !== '-')

/** @param lines of one client, ten seconds apart, in which `@a` is a record with the id a */
function kindsIn(lines: string, log: string, topic = 'events') {
  const history = createHistory()
  for (const [at, line] of lines.split('; ').entries())
    history.add(
      at * 10_000,
      'java',
      line.replace(/@(.)/g, `${topic},0,key,$1,0`).replace(/^read.*/, `$& ${topic}-0`),
    )
  const findings = anomaliesOf(history, new Map([[`${topic}-0`, logOf(log)]]))
  return [...new Set(findings.map(({ kind }) => kind))]
}

const both = 'send @a; send @b; acknowledged a 0; acknowledged b 1'

test('a record that was acknowledged or read must stay, and one that failed need not', () => {
  assert.equal(kindsIn(both, 'a b'), [])
  assert.equal(kindsIn(both, 'a'), ['lost'])
  assert.equal(kindsIn('send @a; failed a', '-'), [])
  assert.equal(kindsIn('send @a; failed a; read a 0', '-'), ['lost'])
  assert.equal(kindsIn('commit @a; unknown; read a 0', '-'), ['lost'])
  assert.equal(kindsIn('commit @a; ended', 'a!'), ['lost'])
})

test('compaction and retention may remove only older records', () => {
  assert.equal(kindsIn(both, '- b'), ['lost'])
  assert.equal(kindsIn(both, '- b', 'bulk'), ['lost'])
  assert.equal(kindsIn(both.replace('b 1', 'b -1'), 'a', 'state'), ['lost'])
  for (const topic of ['state', 'bulk']) {
    assert.equal(kindsIn(`${both}; read a 0`, '- b', topic), [])
    assert.equal(kindsIn(both, 'a', topic), ['lost'])
  }
})

test('an offset has one value for producers, consumers and the log', () => {
  assert.equal(kindsIn('send @a; send @b; read a 0', 'b'), ['offset with two values', 'lost'])
  assert.equal(kindsIn('send @a', 'x'), ['never written'])
})

test('a duplicate is excused only by a new epoch, for which the client had a reason meanwhile', () => {
  const timeout = 'send @a; send @b; expired a; acknowledged b 1'
  assert.equal(kindsIn(timeout, 'b b+'), [RESENT])
  assert.equal(kindsIn('send @b; overtaken; acknowledged b 1', 'b b+'), [RESENT])
  assert.equal(kindsIn(timeout, 'b b'), ['duplicated'])
  assert.equal(kindsIn('send @b; acknowledged b 1', 'b b+'), ['duplicated'])
  assert.equal(kindsIn('send @a; expired a; send @b; acknowledged b 1', 'b b+'), ['duplicated'])
})

test('records keep their order, and only a rebalance sets a consumer back', () => {
  assert.equal(kindsIn('send @a; send @b; acknowledged a 1; acknowledged b 0', 'b a'), [
    'reordered',
  ])
  assert.equal(kindsIn(`${both}; read a 0; read a 0`, 'a b'), ['reordered'])
  assert.equal(kindsIn(`${both}; read a 0; assigned; read a 0`, 'a b'), [])
  assert.equal(kindsIn(`${both}; read b 1`, 'a b'), ['skipped'])
  const jump = `${both}; send @c; read a 0; read c 2; assigned; read b 1`
  assert.equal(kindsIn(jump, 'a b c'), ['skipped'])
  assert.equal(kindsIn(both.replace(/\d/g, '-1'), 'b a'), ['reordered'])
})

test('nobody sees an aborted record, or half of a transaction', () => {
  assert.equal(kindsIn('abort @a; ended', 'a!'), [])
  assert.equal(kindsIn('abort @a; ended', 'a'), ['aborted read'])
  assert.equal(kindsIn('commit @a; unknown; read a 0', 'a!'), ['aborted read'])
  for (const log of ['a b', 'a! b!']) assert.equal(kindsIn('commit @a @b; unknown', log), [])
  for (const topic of ['events', 'state'])
    assert.equal(kindsIn('commit @a @b; unknown', 'a b!', topic), ['torn transaction'])
  assert.equal(kindsIn('abort @a; ended', 'a?'), ['hanging transaction'])
})

test('replicas may differ only in what one has cleaned up, and above the high watermark', () => {
  const differs = (other: string) =>
    (['none', 'compact', 'delete'] as const).filter((cleanup) =>
      differenceOf(new Map([logOf('a b c'), logOf(other)].entries()), cleanup, 3),
    )
  assert.equal(differs('a b c d'), [])
  assert.equal(differs('- b c'), ['none'])
  assert.equal(differs('a - c'), ['none', 'delete'])
  for (const other of ['a x c', 'a b', '-'])
    assert.equal(differs(other), ['none', 'compact', 'delete'])
})

test.run()
