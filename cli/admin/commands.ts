/** Declares the admin commands. Each loads its module only when it runs, to start quickly. */
import { type Command, Option } from 'commander'
import { collect, countOption, repeatable } from '../arguments/options.ts'
import { addAclCommands } from './acl-commands.ts'
import { type AdminCommand, adminCommands, isAdminCommand } from './command-names.ts'
import { addCompletion } from './completion-commands.ts'
import { addCopy } from './copy-command.ts'
import { addHealth } from './health-command.ts'
import { addElect, addNodes } from './node-commands.ts'
import { POSITIONS } from './position-help.ts'
import { addProfiles } from './profile-commands.ts'
import { addQuotas } from './quota-commands.ts'
import { addSchemas, schemaVersion } from './schema-commands.ts'
import {
  alsoByVerb,
  type CommandHooks,
  confirming,
  connecting,
  connectingToRegistry,
  filtering,
  PARTITIONS_MAX,
  runnerOf,
} from './shared.ts'
import { addTransactions } from './transaction-commands.ts'
import { addUsers } from './user-commands.ts'
import type { CommonOptions } from './with-client.ts'

const declarations: Record<AdminCommand, (program: Command, shared: CommandHooks) => void> = {
  topics: addTopics,
  produce: addProduce,
  consume: addConsume,
  copy: addCopy,
  groups: addGroups,
  lag: addLag,
  schemas: addSchemas,
  health: addHealth,
  configs: addConfigs,
  acls: addAclCommands,
  users: addUsers,
  quotas: addQuotas,
  transactions: addTransactions,
  nodes: addNodes,
  elect: addElect,
  profiles: addProfiles,
  completion: addCompletion,
}

/** @param called - the first argument. If it is an admin command, only that command is declared. */
export function addAdminCommands(program: Command, shared: CommandHooks, called = ''): void {
  const isDaily = isAdminCommand(called)
  for (const [heading, names] of Object.entries(adminCommands)) {
    program.commandsGroup(heading)
    for (const name of names) if (!isDaily || name === called) declarations[name](program, shared)
  }
}

function addTopics(program: Command, shared: CommandHooks): void {
  const command = connecting(program.command('topics'))
    .description('list, describe, create, empty and delete topics, and add partitions')
    .argument('[names...]', 'topics to describe, also as patterns such as "order*"; none: a list')
    .option('--internal', "let the list and patterns include Kafka's internal topics")
    .addHelpText(
      'after',
      `
Examples:
  $ samsa topics                                    a list
  $ samsa topics orders                             partitions, leaders, replicas and offsets
  $ samsa topics create orders --partitions 6
  $ samsa topics create users --config cleanup.policy=compact
  $ samsa topics alter orders --partitions 12
  $ samsa topics empty orders                       delete its records
  $ samsa topics delete "test-*"`,
    )
  const run = runnerOf(shared, () => import('./topics.ts'))
  const show = (names: string[], options: CommonOptions) => run((of) => of.topics(names, options))
  command.action(show)
  alsoByVerb(command, show)
  connecting(command.command('create'))
    .description('create topics')
    .argument('<names...>')
    .option(
      '-p, --partitions <n>',
      "default: the cluster's num.partitions",
      countOption(1, PARTITIONS_MAX),
    )
    .option(
      '-r, --replication-factor <n>',
      "default: the cluster's default.replication.factor",
      countOption(1, 32_767),
    )
    .option('--config <name=value>', 'a configuration of the topic; repeatable', collect)
    .option('--if-not-exists', 'leave topics alone that exist')
    .action((names, _, self) => run((of) => of.create(names, self.optsWithGlobals())))
  confirming(connecting(command.command('alter')))
    .description('add partitions')
    .argument('<names...>')
    .requiredOption('-p, --partitions <n>', 'the new number', countOption(1, PARTITIONS_MAX))
    .action((names, _, self) => run((of) => of.alter(names, self.optsWithGlobals())))
  confirming(connecting(command.command('empty')))
    .description('delete all records of topics, and keep the topics')
    .argument('<names...>', 'also as patterns, which match no internal topic')
    .option('--dry-run', 'only show the topics')
    .action((names, _, self) => run((of) => of.empty(names, self.optsWithGlobals())))
  confirming(connecting(command.command('delete')))
    .description('delete topics with all their records')
    .argument('<names...>', 'also as patterns, which match no internal topic')
    .action((names, _, self) => run((of) => of.deleteNamedTopics(names, self.optsWithGlobals())))
}

const encodingBySubject = (command: Command): Command =>
  command
    .option(
      '-s, --subject <name>',
      'the values are JSON; encode them by this subject of the registry',
    )
    .option('--schema-version <n>', 'of --subject; default: latest', schemaVersion)
    .option('--message <name>', 'of a Protobuf --subject; default: the first one')
    .option('--key-subject <name>', 'encode the keys by this subject')
    .option('--key-schema-version <n>', 'of --key-subject; default: latest', schemaVersion)
    .option('--key-message <name>', 'of a Protobuf --key-subject; default: the first one')

function addProduce(program: Command, { running }: CommandHooks): void {
  const command = connectingToRegistry(program.command('produce'))
    .description('write records to a topic')
    .argument('<topic>')
    .argument('[values...]', 'one record each; default: the lines of standard input')
    .option('-k, --key <key>', 'the key of all records')
    .addOption(
      new Option(
        '-K, --key-separator <text>',
        'each line is a key, this text, and a value; \\t is a tab',
      ).conflicts(['key', 'fromJson']),
    )
    .option('-H, --header <name=value>', 'a header of all records; repeatable', collect)
    .option('-p, --partition <n>', 'default: chosen by key', countOption(0, PARTITIONS_MAX))
    .option('-f, --file <path>', 'read the lines of a file; repeatable', collect)
    .addOption(
      new Option('--whole', 'each file, or all of standard input, is one record').conflicts([
        'keySeparator',
        'fromJson',
      ]),
    )
    .option('--from-json', 'the lines are records as samsa consume --json or kcat -J prints them')
    .addOption(
      new Option('--keep-partitions', 'write them to the partitions that the lines name').conflicts(
        'partition',
      ),
    )
    .option('--new-timestamps', 'ignore the timestamps of those lines')
    .addOption(
      new Option('--tombstone', 'delete the key from a compacted topic').conflicts([
        'file',
        'whole',
        'keySeparator',
        'fromJson',
      ]),
    )
    .addOption(
      new Option('--acks <n>', 'how many replicas must have the records')
        .choices(['all', '1', '0'])
        .default('all'),
    )
    .addOption(
      new Option('-z, --compression <codec>').choices(['none', 'gzip', 'snappy', 'lz4', 'zstd']),
    )
  encodingBySubject(command)
    .addHelpText(
      'after',
      `
A line of --from-json needs a value, and may have key, headers and timestamp. Only "value":null is a tombstone.

Examples:
  $ samsa produce orders hello world                   two records
  $ samsa produce orders --key a --header source=test '{"total":5}'
  $ samsa produce orders --subject orders-value '{"total":5}'
  $ samsa produce orders --key-separator : < orders.txt
  $ samsa produce orders --from-json '{"key":"a","value":{"total":5}}'
  $ samsa produce images --whole --file a.png --file b.png`,
    )
    .action((topic, values, options) =>
      running(async () => (await import('./produce.ts')).runProduce(topic, values, options)),
    )
}

function addConsume(program: Command, { running }: CommandHooks): void {
  filtering(connectingToRegistry(program.command('consume')))
    .description('print the records of topics')
    .argument('<topics...>', 'also as patterns such as "order*"')
    .option('-f, --follow', 'wait for new records, until Ctrl-C')
    .option('--from <place>', `${POSITIONS}; default: beginning`)
    .addOption(
      new Option('--to <place>', 'stop before this place; default: end').conflicts('follow'),
    )
    .addOption(new Option('--raw', 'do not decode by schemas').conflicts('schemaRegistry'))
    .addOption(
      new Option('--from-beginning', "as Kafka's console consumer").hideHelp().conflicts('from'),
    )
    .option(
      '-p, --partition <n>',
      'read only this one; repeatable',
      repeatable(countOption(0, PARTITIONS_MAX)),
    )
    .addOption(
      new Option(
        '-g, --group <name>',
        'read as a member of this group: start at its committed offsets, and commit',
      ).conflicts('partition'),
    )
    .option('-n, --max-messages <n>', 'exit after this many records', countOption(1, 2 ** 53 - 1))
    .addOption(
      new Option(
        '-K, --key-separator <text>',
        'print the key and this text before each value; \\t is a tab',
      ).conflicts('json'),
    )
    .addOption(
      new Option(
        '--format <template>',
        'as in kcat: %k key, %s value, %p partition, %o offset, ...',
      ).conflicts(['json', 'keySeparator']),
    )
    .addOption(
      new Option('--isolation-level <level>', 'read_committed hides aborted transactions').choices([
        'read_uncommitted',
        'read_committed',
      ]),
    )
    .addHelpText(
      'after',
      `
Letters of --format: %s value, %k key, %S and %K their sizes, %t topic, %p partition, %o offset,
%T timestamp in ms, %h headers; \\n, \\t and \\x1f as usual.

A filter names key, value, key.FIELD, value.FIELD, header.NAME or any. Its operators are is, is not,
contains, lacks, matches, >=, <=, is null and is not null.

Avro, Protobuf and JSON Schema records are printed as JSON, if the Schema Registry is known.
A terminal shows the control characters of other records as escapes. Pipes and files get the exact bytes.

Examples:
  $ samsa consume orders                           all existing records
  $ samsa consume orders --from -10 --follow       the last ten of each partition, and new ones
  $ samsa consume orders --from 2h --json          since two hours ago, one JSON object a line
  $ samsa consume orders --from 2h --to 1h         the hour before the last
  $ samsa consume orders --where 'key is ada'      only these records
  $ samsa consume orders invoices --follow --json  several topics
  $ samsa consume orders --group billing --follow  as a member of the group billing
  $ samsa consume orders --format '%p %o %k: %s\\n'`,
    )
    .action((topics, options) =>
      running(async () => (await import('./consume.ts')).runConsume(topics, options)),
    )
}

function addGroups(program: Command, shared: CommandHooks): void {
  const command = connecting(program.command('groups'))
    .description('list and describe consumer groups, reset their offsets, delete them')
    .argument('[names...]', 'groups to describe, also as patterns such as "bill*"; none: a list')
    .option(
      '--watch <seconds>',
      'how long to watch a group that may be stuck or fall behind; default: 12, with --json 0',
      countOption(0, 3_600),
    )
    .addHelpText(
      'after',
      `
Examples:
  $ samsa groups                                    a list
  $ samsa groups billing                            members, lag, and why it is stuck
  $ samsa groups reset billing --to beginning
  $ samsa groups reset billing --to 2h --topic orders --dry-run
  $ samsa groups skip billing --topic orders --partition 2
  $ samsa groups delete billing`,
    )
  const run = runnerOf(shared, () => import('./groups.ts'))
  const show = (names: string[], options: CommonOptions) => run((of) => of.groups(names, options))
  command.action(show)
  alsoByVerb(command, show)
  confirming(connecting(command.command('reset')))
    .description('continue from another place; the group must have no members')
    .argument('<group>')
    .requiredOption('--to <place>', POSITIONS)
    .option('-t, --topic <name>', 'default: all topics of the group; repeatable', collect)
    .option(
      '-p, --partition <n>',
      'default: all; repeatable',
      repeatable(countOption(0, PARTITIONS_MAX)),
    )
    .option('--dry-run', 'only show the new offsets')
    .option('--new', 'create the group although its name is nearly that of another')
    .action((group, _, self) => run((of) => of.reset(group, self.optsWithGlobals())))
  confirming(connecting(command.command('skip')))
    .description('skip the next record of a partition; the group must have no members')
    .argument('<group>')
    .option('-t, --topic <name>', 'needed if records are left in several topics')
    .option(
      '-p, --partition <n>',
      'needed if records are left in several partitions',
      countOption(0, PARTITIONS_MAX),
    )
    .option('--dry-run', 'only show the record and the new offset')
    .action((group, _, self) => run((of) => of.skip(group, self.optsWithGlobals())))
  confirming(connecting(command.command('delete')))
    .description('delete groups with their offsets')
    .argument('<names...>')
    .action((names, _, self) => run((of) => of.removeGroups(names, self.optsWithGlobals())))
}

function addLag(program: Command, { running }: CommandHooks): void {
  connecting(program.command('lag'))
    .description('tell how many records groups have not read yet')
    .argument('[groups...]', 'show each partition of these; none: a summary of all groups')
    .action((names, options) =>
      running(async () => (await import('./groups.ts')).lag(names, options)),
    )
}

function addConfigs(program: Command, { running }: CommandHooks): void {
  confirming(connecting(program.command('configs')))
    .description('show, set and delete configurations of topics, brokers and groups')
    .argument('<type>', 'topic, broker or group')
    .argument('[name]', 'of the topic or group, or id of the broker; none: all brokers')
    .argument('[settings...]', 'names to show, or name=value to set')
    .option('-a, --all', 'show the defaults, too')
    .option('-d, --delete <name>', 'return to the default; repeatable', collect)
    .addHelpText(
      'after',
      `
Examples:
  $ samsa configs topic orders                      what is configured
  $ samsa configs topic orders retention.ms         one value
  $ samsa configs topic orders retention.ms=86400000 cleanup.policy=delete
  $ samsa configs topic orders --delete retention.ms
  $ samsa configs broker log.retention.ms=86400000  for all brokers
  $ samsa configs group billing consumer.session.timeout.ms=50000`,
    )
    .action((type, name, settings, options) =>
      running(async () =>
        (await import('./configs.ts')).configs([type, name, ...settings], options),
      ),
    )
}
