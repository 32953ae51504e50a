/** Every chart opens in Stately with all its states and transitions. */
import { readFileSync } from 'node:fs'
import { compileFunction } from 'node:vm'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { and, not, setup } from 'xstate'
import { allCharts, machinesFolder } from '../../build/charts/charts.ts'
import { differences } from './stately.ts'

const ADVICE = 'Write states, transitions and actions as literals inside createMachine().'

for (const { file, machine } of await allCharts()) {
  test(`machines/${file} opens in Stately`, () => {
    const found = differences(machine, readFileSync(new URL(file, machinesFolder), 'utf8'))
    assert.ok(found.length === 0, [ADVICE, ...found].join('\n'))
  })
}

/** Runs and parses a small chart whose state `open` is this source text. */
function differencesWith(open: string): string {
  const text = `
    const door = setup({})
    const same = (value) => value
    const ring = { type: 'ring' }
    const chart = door.createMachine({
      id: 'door', initial: 'closed', states: { closed: {}, open: ${open} },
    })`
  const run = compileFunction(`${text}; return chart`, ['setup', 'and', 'not'])
  return differences(run(setup, and, not), text).join('\n')
}

test('the comparison accepts a chart that is written in literals', () => {
  const open = `{
    tags: 'open', entry: { type: 'ring', params: { times: 2 } }, description: 'Anybody may enter.',
    invoke: { src: 'watch', onDone: 'closed' },
    after: { timeout: 'closed' },
    always: { guard: and(['isLate', not('isHeld')]), target: 'closed' },
    on: { push: [{ guard: { type: 'was', params: { by: 'wind' } } }, { actions: 'ring' }] },
  }`
  assert.is(differencesWith(open), '')
})

const hidden: Record<string, [open: string, complaint: string]> = {
  'a state behind createStateConfig': ['door.createStateConfig({})', 'misses state door.open'],
  'a state that is a target': [
    `{ initial: 'wide', states: { wide: { on: { push: 'ajar' } }, ajar: same({}) } }`,
    'incomplete chart',
  ],
  'a transition behind a call': [`{ on: { push: same('closed') } }`, 'misses transition door.open'],
  'a delayed transition': [`{ after: same({ timeout: 'closed' }) }`, 'after timeout[0]'],
  'an eventless transition': [`{ always: [same({ target: 'closed' })] }`, 'always[0]'],
  'a target': [`{ on: { push: { target: same('closed') } } }`, 'target: door.closed'],
  'a guard without a name': [`{ on: { push: { guard: () => true } } }`, 'the code {{() => true}}'],
  'a guard inside and()': [`{ on: { push: { guard: and([same('isLate')]) } } }`, 'guard: isLate'],
  'an action in a constant': ['{ entry: ring }', 'entry: the code {{ring}}'],
  'a parameter': [`{ exit: { type: 'ring', params: { times: same(2) } } }`, 'ring(times=2)'],
  'an invoked actor': [`{ invoke: same({ src: 'watch' }) }`, 'invoke: watch'],
  'a tag': [`{ tags: same('open') }`, 'tags: open'],
  'a description in two parts': [`{ description: 'Come ' + 'in.' }`, 'description: Come in.'],
}

for (const [name, [open, complaint]] of Object.entries(hidden)) {
  test(`the comparison notices that Stately misses ${name}`, () =>
    assert.match(differencesWith(open), complaint))
}

test('the comparison notices a transition that only Stately shows', () => {
  const open = `{ on: { push: 'closed' }, ...same({ on: {} }) }`
  assert.match(differencesWith(open), 'shows transition door.open push[0]')
})

test.run()
