/** The generated reference pages are current. */
import { readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { commandsPage } from '../../../build/reference/commands.ts'
import { libraryPage } from '../../../build/reference/library.ts'

const stored = (name: string) =>
  readFileSync(new URL(`../../../docs/reference/${name}.md`, import.meta.url), 'utf8')

test('the reference of the commands follows their definitions', () => {
  assert.fixture(commandsPage(), stored('commands'), 'run npm run reference')
})

test('the reference of the library follows its types', () => {
  assert.fixture(libraryPage(), stored('library'), 'run npm run reference')
})

test.run()
