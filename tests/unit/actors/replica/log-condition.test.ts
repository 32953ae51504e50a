/** The table that names the condition of a log has a row for all facts. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { conditionOf, type LogFacts } from '../../../../machines/log-condition.ts'

const all = (['online', 'offline', 'gone'] as const).flatMap((directory) =>
  (['none', 'found', 'future'] as const).flatMap((log) =>
    [false, true].flatMap((hasHole) =>
      [false, true].map((lacksEnd): LogFacts => ({ directory, log, hasHole, lacksEnd })),
    ),
  ),
)
const isPossible = ({ log, hasHole, lacksEnd }: LogFacts) =>
  log !== 'none' || !(hasHole || lacksEnd)

test('a replica is whole only with an intact log in its directory, or without any log', () => {
  assert.equal(
    all.filter((facts) => isPossible(facts) && conditionOf(facts) === 'whole'),
    [
      { directory: 'online', log: 'none', hasHole: false, lacksEnd: false },
      { directory: 'online', log: 'found', hasHole: false, lacksEnd: false },
      { directory: 'gone', log: 'none', hasHole: false, lacksEnd: false },
    ],
  )
})

test('a log beside an offline directory is not judged, since it may be an old copy', () => {
  for (const facts of all.filter(
    ({ directory, log }) => directory === 'offline' && log === 'found',
  ))
    assert.is(conditionOf(facts), 'offline')
})

test('damage without a log breaks an invariant', () => {
  for (const facts of all.filter((each) => !isPossible(each)))
    assert.throws(() => conditionOf(facts), /only a log can lack records/)
})

test.run()
