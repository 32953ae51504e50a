/** `npm run reference`: writes the reference pages of the commands and of the library. */
import { update } from '../update.ts'
import { commandsPage } from './commands.ts'
import { libraryPage } from './library.ts'

for (const [name, text] of Object.entries({ commands: commandsPage(), library: libraryPage() })) {
  const path = `docs/reference/${name}.md`
  update(path, new URL(`../../${path}`, import.meta.url), text)
}
