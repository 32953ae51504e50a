/** The options of `samsa check`: addresses for `--proxy`, the setup file, and what a pass needs. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: setup files have this notation
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { prepareCheck } from '../../../check/check.ts'
import { coverageOf, whyNoPass } from '../../../check/search/coverage.ts'
import type { TrialOutcome } from '../../../check/search/judge.ts'
import { parseFault, planFaults } from '../../../check/search/plan.ts'
import { late, notMet } from '../../../check/search/trial.ts'
import { addressIn, hidingPasswords } from '../../../check/system/address.ts'
import { readSetup } from '../../../testkit/setup-file/setup.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { rejects } from '../../support/rejects.ts'

test('the proxy takes the place of the host and the port, and the rest stays', () => {
  const cases = [
    ['postgres://me:p@ss@db/shop?a=b', 'db 5432', 'postgres://me:p@ss@127.0.0.1:7/shop?a=b'],
    ['jdbc:postgresql://db:6/shop?user=a@b', 'db 6', 'jdbc:postgresql://127.0.0.1:7/shop?user=a@b'],
    ['postgresql+asyncpg://[::1]/shop', '::1 5432', 'postgresql+asyncpg://127.0.0.1:7/shop'],
    ['postgres://me:p;w@db:6/x', 'db 6', 'postgres://me:p;w@127.0.0.1:7/x'],
    ['http://pay:6?from=a@b', 'pay 6', 'http://127.0.0.1:7?from=a@b'],
    ['jdbc:sqlserver://db:6;user=a@b', 'db 6', 'jdbc:sqlserver://127.0.0.1:7;user=a@b'],
    ['Server=db,6;Uid=me', 'db 6', 'Server=127.0.0.1,7;Uid=me'],
    ['db:6,password=x', 'db 6', '127.0.0.1:7,password=x'],
    ['http://pay', 'pay 80', 'http://127.0.0.1:7'],
    ['db:6379', 'db 6379', '127.0.0.1:7'],
    ['me:pw@tcp(db:3306)/shop', 'db 3306', 'me:pw@tcp(127.0.0.1:7)/shop'],
    ['user=me host=db port=6', 'db 6', 'user=me host=127.0.0.1 port=7'],
    ['Server=db;Port=6;Uid=me', 'db 6', 'Server=127.0.0.1;Port=7;Uid=me'],
  ]
  for (const [DB, server, proxied] of cases) {
    const { host, port, redirected } = addressIn('DB', { DB })
    assert.equal([`${host} ${port}`, redirected(7)], [server, { DB: proxied }])
  }
  const { host, redirected } = addressIn('PGPORT', { PGHOST: 'db', PGPORT: '6' })
  assert.equal([host, redirected(7)], ['db', { PGHOST: '127.0.0.1', PGPORT: '7' }])
})

test('an address without one host and port is rejected, and no message has the password', () => {
  const isSafe = ({ message }: Error) => /^--proxy/.test(message) && !message.includes('secret')
  for (const DB of [
    '',
    'sqlite:///secret.db',
    'mongodb+srv://me:secret@db',
    'mongodb://me:secret@a:1,b:2',
  ])
    assert.throws(() => addressIn('DB', { DB }), isSafe, DB)
  assert.throws(() => addressIn('postgres://me:secret@db', {}), isSafe)
  for (const password of ['"top secret"', '$ecret99', 'ab$cd', 'Pa&ssw0rd'])
    assert.is(hidingPasswords([], {})(`Password=${password};Port=6`), 'Password=***;Port=6')
  const hide = hidingPasswords(['DB'], { DB: 'postgres://me:s%40cret@db/shop' })
  assert.is(
    hide('postgres://me:s%40cret@127.0.0.1:7 { pass: s@cret }'),
    'postgres://me:***@127.0.0.1:7 { pass: *** }',
  )
})

function setupWith(check: string): string {
  const file = join(temporaryFolder(), 'check.yaml')
  writeFileSync(file, `topics:\n  orders:\ncheck:\n  ${check.replaceAll('\n', '\n  ')}`)
  return file
}

test('the setup file holds options, and the call overrides them', async () => {
  const setup = setupWith(
    'command: node a.js ${URL}\nbefore: x\nbail: true\nquiet: 3s\nidentity: 1\nenv: { PORT: 80, A: "${NOT_SET:-a}" }',
  )
  const { options, settings, folderOf } = await prepareCheck({ setup, before: 'y' })
  assert.equal(
    [options.command, options.before, options.env],
    ['node a.js ${URL}', 'y', { PORT: '80', A: 'a' }],
  )
  assert.equal([settings.bail, settings.quietMs, settings.identity], [true, 3_000, ['1']])
  assert.equal([folderOf('command'), folderOf('before')], [dirname(setup), undefined])
  assert.equal(
    await readSetup(setup),
    { topics: { orders: {} } },
    'other commands leave the section out',
  )
})

test('a mistake in that section is named with its line', async () => {
  const refuses = (check: string, why: RegExp) =>
    rejects(prepareCheck({ setup: setupWith(check) }), why)
  await refuses('command: a\nproxi: DB', /check\.yaml.*\d.*did you mean proxy/)
  await refuses('command: a\nquiet: 30', /5.*a duration with its unit/)
  await refuses('command: a\nenv: [DB=secret]', /env: write an object, such as \{ PORT: '0' \}$/)
  await refuses('command: a\nready: 3000', /no effect without --drive/)
  await refuses('command: a\nprograms: { b: b }', /not both/)
})

test('a pass needs each required fault, or another place of its series', () => {
  const right = { type: 'right', hasDuplicates: false } as const
  const ids = ['kill-before:Produce:2', 'kill-after:Produce:2', 'kill-after:Produce:1']
  const after = (...outcomes: TrialOutcome[]) =>
    String(
      whyNoPass(
        { series: [] } as never,
        new Map(outcomes.map((each, at) => [parseFault(ids[at]!, []), each])),
      ),
    )
  assert.match(after(right, late), /the time was over, and a pass needs 1 more fault/)
  assert.match(after(right, notMet), /kill-after:Produce:2 could not be tried/)
  assert.is(after(right, notMet, right), 'undefined')
  assert.match(
    after({ ...right, lacksIds: true }, { ...right, lacksIds: true }),
    /without printing an id/,
  )
})

test('if each input causes two writes, a pass needs an error at both, and at each end', () => {
  const series = [{ name: 'Produce', api: 'Produce', count: 6 }]
  const baseline = {
    series,
    acknowledged: 3,
    readers: new Map(),
    progress: new Map(),
    producers: new Map(),
  }
  const faults = planFaults({ settings: {}, programs: {} } as never, baseline as never)
  const errors = faults.filter(({ name, isRequired }) => name === 'final-error' && isRequired)
  assert.equal(
    errors.map(({ nth }) => nth),
    [3, 4, 6, 1],
  )
})

test('a pass needs an error response only where the proxy can give one, and names the rest', () => {
  const series = [
    { name: 'DB/1', api: 'Proxy', count: 3, isRejectable: true, isPostgres: true },
    { name: 'REDIS/1', api: 'Proxy', count: 3 },
  ]
  const baseline = {
    series,
    acknowledged: 3,
    readers: new Map(),
    progress: new Map(),
    producers: new Map(),
  }
  const check = {
    settings: { ignoredAddresses: ['4318'] },
    programs: { proxies: [{ name: 'DB' }, { name: 'REDIS' }] },
  }
  const faults = planFaults(check as never, baseline as never).filter((each) => each.isRequired)
  assert.equal(
    faults.flatMap(({ name, id }) => (name === 'error-response' ? id : [])),
    ['error-response:DB/1:2'],
  )
  assert.equal(
    faults.flatMap(({ name, id }) => (name === 'outage' ? id : [])),
    ['outage:REDIS/1:2'],
  )
  const right = { type: 'right', hasDuplicates: false } as const
  const coverage = coverageOf(
    check as never,
    { ...baseline, emptyTopics: [], offlinePrograms: [] } as never,
    new Map(faults.map((each) => [each, right])),
  )
  assert.match(coverage, /Not covered:.* error responses of REDIS \(/)
  assert.match(coverage, '4318 (--ignore-address)')
  assert.throws(() => parseFault('error-response:Produce:1', []), /only to requests through/)
})

test('acks=1 gets three dead leaders, so that one missed loss is no pass', () => {
  const series = [{ name: 'Produce', api: 'Produce', count: 3 }]
  const baseline = {
    series,
    acknowledged: 3,
    readers: new Map(),
    progress: new Map(),
    producers: new Map([['orders', { acks: 1 }]]),
  }
  const faults = planFaults({ settings: {}, programs: {} } as never, baseline as never)
  assert.is(faults.filter(({ name, isRequired }) => name === 'kill-leader' && isRequired).length, 3)
})

test.run()
