import { CommanderError } from 'commander'
import { runCommand } from './kafka-habits.ts'
import { exit, watchOutput } from './output/exit.ts'
import { program } from './program.ts'

watchOutput()

runCommand(program, process.argv.slice(2)).catch((why) => {
  // Commander has printed the help, or a mistake in the arguments.
  if (why instanceof CommanderError) return exit(why.exitCode)
  throw why
})
