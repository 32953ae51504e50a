import { type Command, Option } from 'commander'
import { countOption, repeatable } from '../arguments/options.ts'
import { POSITIONS } from './position-help.ts'
import { type CommandHooks, connectingToRegistry, filtering, PARTITIONS_MAX } from './shared.ts'

export function addCopy(program: Command, { running }: CommandHooks): void {
  const command = program
    .command('copy')
    .description('copy records, with their topics and schemas, between clusters and files')
    .argument(
      '<sources...>',
      'topics, also as patterns such as "order*"; or .jsonl files; or a directory',
    )
    .option(
      '--into <target>',
      'a topic, a .jsonl file, or a directory such as ./sample; default: the same topics',
    )
    .option(
      '--source <cluster>',
      'read from this profile or host:port; default: the cluster that is written',
    )
    .option('--source-config <file>', "Kafka's client properties for the source")
    .option(
      '--source-schema-registry <url>',
      "default: that of the source's profile, client file or brokers",
    )
    .option('--from <place>', `${POSITIONS}; default: beginning`)
    .option('--to <place>', 'stop before this place; default: end')
    .option(
      '-p, --partition <n>',
      'read only this one; repeatable',
      repeatable(countOption(0, PARTITIONS_MAX)),
    )
  filtering(command)
    .option(
      '-g, --group <name>',
      "start at this group's offsets in the source, and commit after each write",
    )
    .option('--new-timestamps', 'give the records the present time')
    .addOption(
      new Option('--raw', 'copy no schemas, and change no schema ids').conflicts([
        'schemaRegistry',
        'sourceSchemaRegistry',
      ]),
    )
    .option('--new', 'create the topic of --into, although its name is nearly that of another')
    .option('--dry-run', 'read and check, but change nothing')
  connectingToRegistry(command)
    .addHelpText(
      'after',
      `
Only committed records are copied. They keep their keys, values, headers and timestamps, and get new offsets.
A missing topic is created with the partitions and the configuration of its source.

Examples:
  $ samsa copy orders invoices --source staging --from -1000     the last 1000 of each partition
  $ samsa copy orders --source kafka:9092 --from 2h --to 1h      the hour before the last
  $ samsa copy orders.dlq --into orders --group replay           dead letters, each of them once
  $ samsa copy orders.dlq --into orders --where 'header.error contains timeout'
  $ samsa copy "*" --into ./sample                               with schemas and groups
  $ samsa start --setup ./sample                                 a new cluster with that content
  $ samsa copy ./sample                                          the same into a running cluster`,
    )
    .action((sources, options) =>
      running(async () => (await import('./copy.ts')).runCopy(sources, options)),
    )
}
