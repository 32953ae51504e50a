import { type Command, InvalidArgumentError, Option } from 'commander'
import type { VersionOrLatest } from '../../runtime/client/registry/registry.ts'
import { collect } from '../arguments/options.ts'
import { type CommandHooks, confirming, connectingToRegistry, runnerOf } from './shared.ts'

export function schemaVersion(text: string): VersionOrLatest {
  if (text === 'latest' || text === '-1') return 'latest'
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('write a version from 1 on, or latest')
}

const withSource = (command: Command): Command =>
  command
    .argument('<subject>')
    .argument('<file>', 'holds the schema; - is standard input')
    .addOption(
      new Option('-t, --type <type>', 'default: by the extension or the content').choices([
        'avro',
        'protobuf',
        'json',
      ]),
    )
    .option(
      '-r, --reference <name=subject[:version]>',
      'a schema that it imports or names; default: the latest version; repeatable',
      collect,
    )

const HELP = `
The values of the topic orders usually have the subject orders-value, and its keys orders-key.
If nothing names a registry, the command asks the brokers for theirs.

Examples:
  $ samsa schemas                                   a list
  $ samsa schemas orders-value                      its versions, and the latest schema
  $ samsa schemas show orders-value 1 > order.avsc
  $ samsa schemas register orders-value order.avsc
  $ samsa schemas register orders-value order.proto --reference customer.proto=customer
  $ samsa schemas check orders-value order.avsc     exits with 1 if it is not compatible
  $ samsa schemas diff orders-value                 what the latest version has changed
  $ samsa schemas compatibility orders-value FULL
  $ samsa schemas delete orders-value 2`

export function addSchemas(program: Command, shared: CommandHooks): void {
  const command = connectingToRegistry(program.command('schemas'))
    .description('list, show, register, check, compare and delete schemas')
    .argument('[subjects...]', 'to describe, also as patterns such as "order*"; none: a list')
    .addHelpText('after', HELP)
  const run = runnerOf(shared, () => import('./schemas.ts'))
  const verb = (name: string, description: string) =>
    connectingToRegistry(command.command(name)).description(description)
  command.action((names, options) => run((of) => of.subjects(names, options)))
  verb('list', 'list the subjects').action((_, self) =>
    run((of) => of.subjects([], self.optsWithGlobals())),
  )
  verb('show', 'print only a schema')
    .argument('[subject]')
    .argument('[version]', 'default: latest', schemaVersion)
    .option('--id <n>', 'the schema with this id, in place of a subject')
    .action((subject, version, _, self) =>
      run((of) => of.printSchema(subject, version, self.optsWithGlobals())),
    )
  withSource(verb('register', 'add a version to a subject, unless it has this schema'))
    .option('--normalize', 'let the registry sort and qualify the schema first')
    .action((subject, file, _, self) =>
      run((of) => of.registerFile(subject, file, self.optsWithGlobals())),
    )
  withSource(verb('check', 'tell whether a schema could be registered'))
    .option('--against <version>', "default: as the subject's level demands", schemaVersion)
    .option('--new', 'the subject may not exist yet; without this, an unknown subject fails')
    .action((subject, file, _, self) =>
      run((of) => of.checkFile(subject, file, self.optsWithGlobals())),
    )
  verb('diff', 'show what has changed between two versions')
    .argument('<subject>')
    .argument('[old]', 'default: the version before the latest', schemaVersion)
    .argument('[new]', 'default: latest', schemaVersion)
    .action((subject, from, to, _, self) =>
      run((of) => of.diff(subject, { from, to }, self.optsWithGlobals())),
    )
  verb('compatibility', 'show or set the compatibility level')
    .argument('[subject]', 'none: the whole registry')
    .argument('[level]', 'BACKWARD, FORWARD or FULL, each also with _TRANSITIVE, or NONE')
    .option('--global <level>', 'set the level of the whole registry')
    .option('--delete', "return to the registry's level")
    .option('--new', 'the subject does not exist yet, although its name is nearly that of another')
    .action((subject, level, _, self) =>
      run((of) => of.compatibility(subject, level, self.optsWithGlobals())),
    )
  confirming(
    verb('delete', 'delete a subject, or one of its versions; their records stay readable'),
  )
    .argument('<subject>')
    .argument('[version]', 'default: all', schemaVersion)
    .option('--permanent', 'also forget the schemas, so that their records cannot be decoded')
    .action((subject, version, _, self) =>
      run((of) => of.removeSubject(subject, version, self.optsWithGlobals())),
    )
}
