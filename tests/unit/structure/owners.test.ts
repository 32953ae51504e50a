/** State has one owner. TypeScript lets a read-only object pass as a writable one, so these tests close that gap. */
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { PRODUCT } from '../../../build/sources.js'

const root = new URL('../../../', import.meta.url)
const sources = new Map(
  PRODUCT.flatMap((top) =>
    readdirSync(new URL(top, root), { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.tsx?$/.test(name))
      .map((name) => `${top}/${name.replaceAll('\\', '/')}`),
  ).map((file) => [file, readFileSync(new URL(file, root), 'utf8')]),
)

const filesWith = (pattern: RegExp, below = '') =>
  [...sources].flatMap(([file, text]) => (file.startsWith(below) && pattern.test(text) ? file : []))

const assignmentTo = (field: string, of: string) =>
  new RegExp(`\\b(${of})\\.${field}( (\\?\\?|\\|\\||&&|[-+])?= |\\+\\+|--)`)

/** The names in the file's `type Fields`. */
const fieldsOf = (file: string): string[] =>
  /^type Fields = \{$.*?^\}/ms.exec(sources.get(file)!)![0].match(/(?<=^ {2})\w+(?=\??:)/gm)!

const LOG = 'runtime/storage/log/'
const owners = filesWith(/^type Fields = \{$/m, LOG)

test('each field of a log is written only by its owner', () => {
  assert.ok(owners.length >= 4)
  for (const owner of owners) {
    for (const field of fieldsOf(owner)) {
      const writers = filesWith(assignmentTo(field, 'log|state|copy|next|old'), 'runtime/storage/')
      // The verifications are a part of the producers with a file of their own.
      const allowed = field === 'verifications' ? 'runtime/storage/producers/verification.ts' : ''
      const others = writers.filter((file) => file !== owner && file !== allowed)
      assert.equal(others, [], `${field} belongs to ${owner}`)
    }
  }
})

test('each field of a new log has an owner, unless the LogManager gives it', () => {
  const given = sources.get(`${LOG}origin.ts`)!
  const owned = owners.flatMap(fieldsOf)
  const fields = sources.get(`${LOG}state.ts`)!.match(/(?<=^ {4})\w+(?=:)/gm)!
  assert.equal(
    fields.filter((field) => !owned.includes(field) && !given.includes(` ${field}:`)),
    [],
  )
})

test('only the segment says which of its files are unsynced', () => {
  for (const field of ['dirty', 'indexesDirty']) {
    const writers = filesWith(assignmentTo(field, '\\w+'), 'runtime/storage/')
    assert.equal(writers, ['runtime/storage/segment/segment.ts'], field)
  }
})

test('the role of a replica and the state of its chart have one source', () => {
  for (const field of ['role', 'context', 'maximalIsr', 'value']) {
    const writers = filesWith(assignmentTo(field, 'replica'), 'actors/replica/')
    assert.equal(writers, ['actors/replica/state/charts.ts'], field)
  }
})

test('code outside actors/replica/ gets only read-only replicas', () => {
  const users = filesWith(/import[^']*\bReplica\b[^']*'[^']*replica\/state\/replica\.ts'/)
  assert.equal(users, [])
})

test.run()
