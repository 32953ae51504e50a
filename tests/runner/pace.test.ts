/** Finds the usual ways in which a test comes to depend on the speed of the machine. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { root } from './plan.ts'

const sources = ['unit', 'real', 'charts', 'support']
  .flatMap((folder) =>
    readdirSync(join(root, 'tests', folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts'))
      .map((name) => `tests/${folder}/${name}`),
  )
  .filter((file) => !/^tests\/support\/(hang|patient)/.test(file))
  .map((file) => ({ file, text: readFileSync(join(root, file), 'utf8') }))

const rules: Record<string, RegExp> = {
  'a child gets the code of `bundle`, and does not compile the sources':
    /'--import',\s+'tsx|'npx',\s+\['tsx'/,
  'a wait uses `until`, `eventually` or `within`, and has no deadline of its own':
    /deadline = (Date|performance)\.now|while \(.*(Date|performance)\.now\(\) - \w+ <.*\{$|while \(.*\) await sleep\(\d+\)/m,
  'a child is ended by `run`, `runSync` or `endOf`, and has no limit of its own':
    /setTimeout\(.*\.kill\(|(spawn|exec)\w*\([^)]*\btimeout: \d/,
  'a wait of the kit has no long limit of its own': /\.(until\.\w+|used)\(.*timeoutMs: \d+_?000/,
  'KafkaJS comes from tests/support/patient/':
    /^import \{[^}]*(?<!type )\bKafka\b[^}]*\} from 'kafkajs'/m,
}

for (const [rule, breach] of Object.entries(rules)) {
  test(rule, () => {
    const found = sources.flatMap(({ file, text }) => {
      const match = breach.exec(text)
      return match ? `${file}:${text.slice(0, match.index).split('\n').length}: ${match[0]}` : []
    })
    assert.equal(found, [])
  })
}

test.run()
