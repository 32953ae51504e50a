/** Each machine in `machines/` has a walk with the same name. */
import { existsSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { allCharts } from '../../build/charts/charts.ts'

test('every chart has a walk', async () => {
  const charts = await allCharts()
  assert.ok(charts.length > 0, 'there are charts')
  for (const { file } of charts) {
    const walk = new URL(file.replace('.ts', '.test.ts'), import.meta.url)
    assert.ok(existsSync(walk), `machines/${file} has no walk in tests/charts`)
  }
})

test.run()
