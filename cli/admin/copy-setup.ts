/** Reads a directory that `samsa copy` has written, for a copy into a running cluster. */
import type { FileToCopy, FromFiles } from '../../runtime/client/copy/from-file.ts'
import type { Copying } from '../../runtime/client/copy/report.ts'
import { readSeeds } from '../../testkit/registry/seeds.ts'
import { readSetup } from '../../testkit/setup-file/setup.ts'
import { UserError } from '../../util/user-error.ts'

/** @param registry - undefined: the schemas are left out */
export async function contentOfSetup(
  file: string,
  { report, isDryRun }: Copying,
  registry: FromFiles['registry'] | undefined,
) {
  const paths = new Map<string, string>()
  // The copy reads the records itself, so that they need not fit into memory.
  const {
    topics = {},
    schemas,
    ...others
  } = await readSetup(file, process.env, async (path, { field, topic }) => {
    if (field === 'records' && /\.jsonl$/i.test(path)) paths.set(topic, path)
    return []
  })
  const onlyAtStart = (what: string) =>
    new UserError(`${file}: only samsa start --setup can load ${what}`)
  const [other] = Object.keys(others)
  if (other !== undefined) throw onlyAtStart(other)
  const files = Object.entries(topics).map(([into, topic]): FileToCopy => {
    const { partitions, config = {}, groups, records: _, ...rest } = topic
    const [path, [option]] = [paths.get(into), Object.keys(rest)]
    if (path === undefined) throw onlyAtStart(`${into}, whose records are no .jsonl file`)
    if (option !== undefined) throw onlyAtStart(`topics.${into}.${option}`)
    const texts = Object.entries(config).map(([name, value]) => [name, String(value)])
    return { path, into, partitions, groups, config: Object.fromEntries(texts) }
  })
  if (schemas === undefined || registry === undefined) return { files, addSchemas: undefined }
  const register = readSeeds(schemas)
  const target = await registry()
  if (target === undefined) {
    throw new UserError(
      `${file} has schemas, but the cluster has no Schema Registry; start Samsa with --schema-registry, or name one with --schema-registry URL, or add --raw`,
    )
  }
  return {
    files,
    addSchemas: (usedIds: ReadonlySet<number>) =>
      register(target, { isDryRun, usedIds, onAdded: (added) => report.schemas.push(added) }),
  }
}
