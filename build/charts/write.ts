/** `npm run charts`: draws the charts of `machines/` into `docs/internals/charts.md`, and lays them out for the console. */
import { readFileSync } from 'node:fs'
import { update } from '../update.ts'
import { drawCharts } from './drawing.ts'
import { layoutsFile, storedLayouts } from './layouts.ts'
import { pageFile, withCurrentCharts } from './page.ts'

update(
  'docs/internals/charts.md',
  pageFile,
  await withCurrentCharts(readFileSync(pageFile, 'utf8')),
)

const layouts = storedLayouts()
await drawCharts(layouts.layOut)
update('build/charts/layouts.json', layoutsFile, layouts.usedAsText())
