import { type Command, CommanderError, Option } from 'commander'
import { expectations, withoutVerdict } from '../check/model/types.ts'
import { printable } from '../util/printable.ts'
import { collect } from './arguments/options.ts'
import { clusterCommand, logLevel } from './cluster-command.ts'

const NO_VERDICT = 2

export function addCheck(program: Command, running: (work: () => Promise<void>) => Promise<void>) {
  const command = program
    .command('check')
    .description('find the faults after which an application loses or doubles records')
    .argument('[command...]', 'the application; put -- before it')
    .addOption(
      new Option(
        '--expect <guarantee>',
        'with exactly-once, duplicates are findings; default: at-least-once',
      ).choices(expectations),
    )
    .option(
      '--identity <field>',
      'compare records by this field, such as key or orderId; repeatable; default: all fields that do not change',
      collect,
    )
    .option('--ignore <topic>', 'do not compare this topic; repeatable', collect)
    .option(
      '--drive <command>',
      'give input from outside, and print the id of each one that the application has acknowledged',
    )
    .option(
      '--ready <port|url|command>',
      'tells when --drive may begin; default: when the application listens on a port',
    )
    .option(
      '--proxy <variable>',
      'also send faults to the database or service whose address is in this variable; repeatable',
      collect,
    )
    .option(
      '--ignore-address <address>',
      'a port or host:port whose connections need no faults, such as that of telemetry; repeatable',
      collect,
    )
    .option(
      '--program <name=command>',
      'one of several programs of the application; repeatable',
      collect,
    )
    .option(
      '--brokers-env <variable>',
      'put a broker into this variable, beside KAFKA_BROKERS and those of the usual frameworks; repeatable',
      collect,
    )
    .option('--before <command>', "before each run, reset the application's database or files")
    .option(
      '--result <command>',
      'during and after each run, print lines to compare, such as the rows of a table',
    )
    .option(
      '--time <duration>',
      'search for so long, such as 5m; default: until each kind of fault has been tried',
    )
    .option('--bail', 'stop at the first finding')
    .option('--start-time <duration>', 'the application may take so long to start; default: 90s')
    .option(
      '--quiet <duration>',
      'the longest pause that the application may make while it has work left',
    )
    .addOption(
      new Option('--replay <fault>', 'play only this fault of a finding').conflicts('time'),
    )
    .option(
      '--console <port>',
      'serve the console on this port; 0: a free port. After --replay, it stays open and marks the record',
    )
    .option('--json', 'print one JSON object with the findings')
  clusterCommand(command, 0)
    .addOption(logLevel().default('silent'))
    .passThroughOptions()
    .exitOverride(({ exitCode, code, message }) => {
      const isJson = exitCode !== 0 && process.argv.includes('--json')
      if (isJson) console.log(printable(JSON.stringify(withoutVerdict(message))))
      throw new CommanderError(exitCode === 0 ? 0 : NO_VERDICT, code, message)
    })
    .addHelpText(
      'after',
      `
It runs the application twice without faults, and then once for each fault: it kills or pauses the
application, loses responses, and kills leaders. It compares what a read_committed consumer gets.
The exit code is 0 for no finding, 1 for a finding, and 2 for no result.

The setup file holds the input, and may hold the options:
  topics:
    orders:
      partitions: 2
      records: [{ key: o1, value: a book }, { key: o2, value: a lamp }, { key: o1, value: a pen }]
    invoices:
  check:
    command: node billing.js
    expect: exactly-once

Examples:
  $ samsa check --setup orders.yaml -- node billing.js
  $ samsa check --setup orders.yaml --expect exactly-once --time 5m -- java -jar billing.jar
  $ samsa check --setup orders.yaml --before 'rm -f shop.db' \\
      --result 'sqlite3 shop.db "select order_id, amount from invoices"' -- python billing.py
  $ samsa check --topic orders --drive ./post-orders.sh --proxy DATABASE_URL \\
      --before ./empty.sh --result ./rows.sh -- npm start`,
    )
    .action((words, options) =>
      running(async () => (await import('./check.ts')).checkCommand(words, options)),
    )
}
