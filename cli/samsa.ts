/** Runs the `samsa` command. */
import { runCommand } from './kafka-habits.ts'
import { program } from './program.ts'

// A closed terminal or a reader that has ended accepts no more output. Nodes must continue, or stop
// cleanly.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {})

void runCommand(program, process.argv.slice(2))
