/** `npm run charts`: draws the charts of `machines/` into `docs/charts.md`. */
import { readFileSync, writeFileSync } from 'node:fs'
import { pageFile, withCurrentCharts } from './page.ts'

const before = readFileSync(pageFile, 'utf8')
const after = await withCurrentCharts(before)
if (after !== before) writeFileSync(pageFile, after)
console.log(after === before ? 'docs/charts.md is current.' : 'Updated docs/charts.md.')
