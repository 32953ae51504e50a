import type { Command } from 'commander'
import { collect } from '../arguments/options.ts'

export const PARTITIONS_MAX = 1_000_000

/** The parts of the command line that `samsa.ts` shares. */
export type CommandHooks = {
  /** Runs a command. A failure goes to standard error, so that no script mistakes it for data. */
  running(work: () => Promise<void>): Promise<void>
}

/** Runs commands of a module, which is loaded only when one of them is called. */
export const runnerOf =
  <Module>({ running }: CommandHooks, load: () => Promise<Module>) =>
  (work: (module: Module) => Promise<void> | void): Promise<void> =>
    running(async () => work(await load()))

export const connecting = (command: Command): Command =>
  command
    .option(
      '-b, --bootstrap-server <servers>',
      'host:port,host:port; default: $KAFKA_BOOTSTRAP_SERVERS, $KAFKA_BROKERS or 127.0.0.1:9092',
    )
    .option('--command-config <file>', "Kafka's client properties, for TLS and SASL")
    .option('--profile <name>', 'a cluster that samsa profiles has saved; default: $SAMSA_PROFILE')
    .option('--json', 'print JSON, for scripts')

/** For the commands that use `confirm.ts`. */
export const confirming = (command: Command): Command =>
  command.option('-y, --yes', 'do not ask for a confirmation')

/** The options of the commands that also talk to a Schema Registry. */
export const connectingToRegistry = (command: Command): Command =>
  connecting(command).option(
    '--schema-registry <url>',
    "default: schema.registry.url of the profile or the client file, $SCHEMA_REGISTRY_URL, or that of Samsa's brokers",
  )

export const filtering = (command: Command): Command =>
  command.option(
    '-w, --where <filter>',
    "only records that match, such as 'value.customer.id is 7'; repeatable",
    collect,
  )

/** Also accepts the verbs of Kafka's tools, although they are not needed. */
export function alsoByVerb<Options extends object>(
  command: Command,
  show: (names: string[], options: Options) => Promise<void>,
): void {
  for (const verb of ['list', 'describe']) {
    const same = command.command(verb, { hidden: true })
    for (const argument of command.registeredArguments) same.addArgument(argument)
    for (const option of command.options) same.addOption(option)
    same.action(() => show(same.args, same.optsWithGlobals<Options>()))
  }
}
