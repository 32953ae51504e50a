import { type Command, Option } from 'commander'
import { countOption } from '../arguments/options.ts'
import { alsoByVerb, type CommandHooks, confirming, connecting, runnerOf } from './shared.ts'
import type { CommonOptions } from './with-client.ts'

const mechanism = (description: string) =>
  new Option('-m, --mechanism <name>', description).choices(['SCRAM-SHA-256', 'SCRAM-SHA-512'])

export function addUsers(program: Command, shared: CommandHooks): void {
  const run = runnerOf(shared, () => import('./users.ts'))
  const show = (names: string[], options: CommonOptions) =>
    run((of) => of.listUsers(names, options))
  const command = connecting(program.command('users'))
    .description('list, add and delete SCRAM users, and change their passwords')
    .argument('[names...]', 'users to show, also as patterns such as "app-*"; none: all')
    .addHelpText(
      'after',
      `
A terminal asks for the password. A script pipes it in, or names a variable with --password-env.

Examples:
  $ samsa users
  $ samsa users add billing
  $ samsa users set billing < password.txt
  $ samsa users set billing --password-env BILLING_PASSWORD
  $ samsa users delete billing`,
    )
    .action(show)
  alsoByVerb(command, show)
  const verbs = [
    ['add', 'add a user that does not exist yet'],
    ['set', "change a user's password, or add the user"],
  ] as const
  for (const [verb, description] of verbs) {
    connecting(command.command(verb))
      .description(description)
      .argument('<user>')
      .option(
        '--password-env <variable>',
        'read this variable; default: a prompt or standard input',
      )
      .addOption(mechanism('default: those that the user has, and both for a new user'))
      .option(
        '--iterations <n>',
        'default: as before, and 4096 for a new user',
        countOption(4_096, 16_384),
      )
      .action((user, _, self) => run((of) => of.setPassword(verb, user, self.optsWithGlobals())))
  }
  confirming(connecting(command.command('delete')))
    .description('delete users; their ACLs and quotas stay')
    .argument('<names...>')
    .addOption(mechanism('delete only the password for this mechanism'))
    .action((names, _, self) => run((of) => of.removeUsers(names, self.optsWithGlobals())))
}
