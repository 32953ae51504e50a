import { type Command, InvalidArgumentError, Option } from 'commander'
import {
  type AclOperation,
  operationCodes,
} from '../../actors/security/authorizer/authorization.ts'
import { collect, repeatable } from '../arguments/options.ts'
import type { AclOptions } from './acl-selection.ts'
import { alsoByVerb, type CommandHooks, confirming, connecting, runnerOf } from './shared.ts'

const operations = Object.keys(operationCodes) as AclOperation[]

/** Takes `Read,Write`, and Kafka's other spelling, `DESCRIBE_CONFIGS`. */
const operationsIn = (text: string): AclOperation[] =>
  text.split(',').map((word) => {
    const plain = word.trim().replace(/[_-]/g, '').toLowerCase()
    const found = operations.find((name) => name.toLowerCase() === plain)
    if (found === undefined) throw new InvalidArgumentError(`Give ${operations.join(', ')}.`)
    return found
  })

const naming = (command: Command): Command =>
  connecting(command)
    .option('-u, --user <name>', 'a user, or "*" for everybody; repeatable', collect)
    .option('--host <address>', 'an IP address, or a range such as 10.0.0.0/8; repeatable', collect)
    .option(
      '-t, --topic <name>',
      'a name, a prefix such as "orders-*", or "*"; repeatable',
      collect,
    )
    .option('-g, --group <name>', 'as --topic, for groups', collect)
    .option('--transactional-id <name>', 'as --topic, for transactional ids', collect)
    .option('--cluster', 'the cluster itself')
    .addOption(
      new Option('-o, --operation <names>', 'one, or several such as Read,Write; repeatable')
        .choices(operations)
        .argParser(repeatable(operationsIn)),
    )

const withRoles = (command: Command): Command =>
  naming(command)
    .option(
      '--producer',
      'Write, Describe and Create on topics; Write and Describe on transactional ids',
    )
    .option('--consumer', 'Read and Describe on topics; Read on groups')

const permission = () =>
  new Option('--permission <type>', 'only ACLs of this type').choices(['allow', 'deny'])

export function addAclCommands(program: Command, shared: CommandHooks): void {
  const run = runnerOf(shared, () => import('./acls.ts'))
  const command = naming(program.command('acls'))
    .description('list ACLs, allow and deny operations, and delete ACLs')
    .addOption(permission())
    .addHelpText(
      'after',
      `
The list shows the ACLs that apply to a user, a host or a name, so also those with "*" or a prefix.

Examples:
  $ samsa acls                                      all ACLs
  $ samsa acls --topic orders                       the users who may use this topic
  $ samsa acls allow --user shop --producer --topic "orders-*"
  $ samsa acls allow --user billing --consumer --topic orders --group billing
  $ samsa acls allow --user ops --operation Describe,Alter --cluster
  $ samsa acls deny --user "*" --host 10.1.2.3 --operation All --topic "*"
  $ samsa acls delete --user shop --dry-run`,
    )
    .action((options) => run((of) => of.printAcls(options)))
  alsoByVerb(command, (_, options: AclOptions) => run((of) => of.printAcls(options)))
  withRoles(command.command('allow'))
    .description('allow users some operations on resources; default: from all hosts')
    .action((_, self) => run((of) => of.grantAcls('allow', self.optsWithGlobals())))
  naming(command.command('deny'))
    .description('deny operations, even if another ACL allows them')
    .action((_, self) => run((of) => of.grantAcls('deny', self.optsWithGlobals())))
  confirming(withRoles(command.command('delete')))
    .description('delete the ACLs that match all options, and show them')
    .addOption(permission())
    .option('--all', 'do not ask for a user or a resource; without other options, delete every ACL')
    .option('--dry-run', 'only show them')
    .addHelpText(
      'after',
      `
Names must be as the list shows them: --topic orders leaves the ACLs of "ord*" alone, and
--topic "*" deletes only the ACLs that were made for "*".

Examples:
  $ samsa acls delete --user shop                   all ACLs of this user
  $ samsa acls delete --user shop --producer --topic "orders-*"
  $ samsa acls delete --topic orders --permission deny`,
    )
    .action((_, self) => run((of) => of.removeAcls(self.optsWithGlobals())))
}
