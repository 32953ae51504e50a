/** The parts that the declarations of all daily commands use. */
import type { Command } from 'commander'

/** The parts of the command line that `samsa.ts` shares. */
export type Shared = {
  /** Runs a command. A failure becomes one line on standard error, so that no script takes it for data. */
  running(work: () => Promise<void>): Promise<void>
}

/** The options of all daily commands. */
export const connecting = (command: Command): Command =>
  command
    .option(
      '-b, --bootstrap-server <servers>',
      'host:port,host:port; default: $KAFKA_BOOTSTRAP_SERVERS, $KAFKA_BROKERS or 127.0.0.1:9092',
    )
    .option('--command-config <file>', "Kafka's client properties, for TLS and SASL")
    .option('--json', 'print JSON, for scripts')
