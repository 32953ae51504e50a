import { type Command, InvalidArgumentError } from 'commander'
import { parseRate } from '../../runtime/client/rates.ts'
import { collect, countOption, repeatable } from '../arguments/options.ts'
import { type CommandHooks, confirming, connecting, runnerOf } from './shared.ts'

const nodeId = countOption(0, 2 ** 31 - 1)

function bytesPerSecond(text: string): number {
  const bytes = parseRate(text)
  if (bytes !== undefined && bytes >= 1_000) return bytes
  throw new InvalidArgumentError('Give at least 1000 bytes per second, such as 50MB or 50000000.')
}

export function addNodes(program: Command, shared: CommandHooks): void {
  const command = connecting(program.command('nodes'))
    .description('list brokers and controllers, move replicas, change the voters')
    .addHelpText(
      'after',
      `
The column QUORUM tells whether a node votes in the metadata quorum or only observes it. BEHIND is
the number of metadata records that it lacks, and FETCHED the time of its last fetch of them.
VERSION is that of Samsa. It is empty for a node that is down, and for one of Kafka.

Examples:
  $ samsa nodes                                     racks, quorum and partitions of all nodes
  $ samsa nodes wait                                wait until the next node may be stopped
  $ samsa nodes rebalance --throttle 50MB           give a new broker its share of the replicas
  $ samsa nodes drain 4 --throttle 50MB             move all replicas away from broker 4
  $ samsa nodes unregister 4                        forget broker 4, which is gone for good
  $ samsa nodes add-controller 4                    give the running controller 4 a vote
  $ samsa nodes remove-controller 2`,
    )
    .action((options) => shared.running(async () => (await import('./nodes.ts')).nodes(options)))
  addWait(command, shared)
  addRebalance(command, shared)
  addDrain(command, shared)
  addUnregister(command, shared)
  addControllers(command, shared)
}

function addWait(nodes: Command, shared: CommandHooks): void {
  const run = runnerOf(shared, () => import('./wait-for-nodes.ts'))
  connecting(nodes.command('wait'))
    .description('wait until the next node of a rolling restart may be stopped')
    .option('--timeout <seconds>', 'how long to wait', countOption(2, 86_400), 600)
    .addHelpText(
      'after',
      `
The command waits until all registered brokers respond, all replicas are in sync, and all brokers
and voters have caught up with the metadata log. It fails with the reason if the time runs out.

It also waits while a controller has lost its vote, or could be the third voter, and names the
commands that help. With only one or two controllers, it warns and passes, although stopping a voter
leaves the quorum without a leader. It also warns if nodes are not at their own NATS server.

It checks only the topics that you may describe. A topic whose min.insync.replicas equals its number
of replicas still rejects writes with acks=all while one of its brokers is down.

Examples:
  $ samsa nodes wait && systemctl restart samsa
  $ samsa nodes wait --timeout 3600                 while a broker copies all its replicas`,
    )
    .action((_, self) => run((of) => of.waitForNodes(self.optsWithGlobals())))
}

const moving = (command: Command): Command =>
  connecting(command)
    .option(
      '--throttle <rate>',
      'the most bytes per second that a broker copies, such as 50MB',
      bytesPerSecond,
    )
    .option('--dry-run', 'only show the moves')

function addRebalance(nodes: Command, shared: CommandHooks): void {
  const run = runnerOf(shared, () => import('./rebalance.ts'))
  moving(nodes.command('rebalance'))
    .description('give each broker, such as a new one, its share of the replicas and leaderships')
    .addHelpText(
      'after',
      `
The command moves few replicas, until the brokers have about the same number. It takes them evenly
from all topics, does not weigh their sizes, and lets no partition lose a rack. It also evens out the
preferred leaders, and elects them. After Ctrl-C, run the command again to continue.

Replication of new records counts against --throttle, so choose a rate well above the producers'.

Examples:
  $ samsa nodes rebalance --dry-run
  $ samsa nodes rebalance --throttle 50MB`,
    )
    .action((_, self) => run((of) => of.runRebalance(self.optsWithGlobals())))
}

function addDrain(nodes: Command, { running }: CommandHooks): void {
  moving(nodes.command('drain'))
    .description('move all replicas away from a broker, so that it can be removed')
    .argument('<ids...>', 'the brokers to empty; they may be down', repeatable(nodeId))
    .addHelpText(
      'after',
      `
The command cordons the broker, so that it gets no new replicas. Each of its replicas then moves to
another broker: to a rack that the partition lacks, and there to the broker with the fewest replicas.
Clients go on writing and reading. After Ctrl-C, run the command again to continue.

Replication of new records counts against --throttle, so choose a rate well above the producers'.

Examples:
  $ samsa nodes drain 4 --dry-run
  $ samsa nodes drain 4 5 --throttle 50MB
  $ samsa configs broker 4 --delete cordoned.log.dirs   let broker 4 get replicas again`,
    )
    .action((ids, _, self) =>
      running(async () => (await import('./drain.ts')).drain(ids, self.optsWithGlobals())),
    )
}

function addUnregister(nodes: Command, shared: CommandHooks): void {
  const run = runnerOf(shared, () => import('./unregister.ts'))
  confirming(connecting(nodes.command('unregister')))
    .description('remove a broker that is gone for good from the cluster')
    .argument('<id>', 'its node id; it must be fenced', nodeId)
    .addHelpText(
      'after',
      `
A broker that is down stays registered, and partitions may wait for its records. After this command
they no longer wait, so records that only this broker has may be lost. If it can return, start it.

The command rejects a broker that is not fenced. A broker is fenced when it has stopped, or has sent
no heartbeat for broker.session.timeout.ms. If it starts again, it registers again.

Its replicas stay assigned to it, and a controller keeps its vote. samsa nodes drain moves the
replicas, and samsa nodes remove-controller takes the vote.

Examples:
  $ samsa nodes                                     the role of a fenced broker is "broker, down"
  $ samsa nodes unregister 4`,
    )
    .action((id, _, self) => run((of) => of.runUnregister(id, self.optsWithGlobals())))
}

const changingVoters = (command: Command): Command =>
  connecting(command)
    .option('--timeout <seconds>', 'how long to wait', countOption(1, 86_400), 60)
    .option('--dry-run', 'only check that the change is possible')

function addControllers(nodes: Command, shared: CommandHooks): void {
  const run = runnerOf(shared, () => import('./controllers.ts'))
  changingVoters(nodes.command('add-controller'))
    .description('make a running controller a voter of the metadata quorum')
    .argument('<controller>', 'its node id, or its property file')
    .option(
      '--listener <NAME://host:port>',
      'its controller listener; default: as it has registered; repeatable',
      collect,
    )
    .addHelpText(
      'after',
      `
Format and start the new controller first. It then observes the quorum. The command waits until it
has caught up, and until its vote is committed. A quorum of 3 survives one failure, one of 5 two.

Examples:
  $ samsa format --config 4.properties --cluster-id ID --no-initial-controllers
  $ samsa node 4.properties
  $ samsa nodes add-controller 4
  $ samsa nodes add-controller 4.properties         on the controller's machine`,
    )
    .action((controller, _, self) =>
      run((of) => of.addController(controller, self.optsWithGlobals())),
    )
  changingVoters(nodes.command('remove-controller'))
    .description('take its vote in the metadata quorum from a controller')
    .argument('<id>', 'its node id; it may be down, or be the leader', nodeId)
    .addHelpText(
      'after',
      `
The command fails unless a majority of the other voters runs. Remove a running controller before
you stop it. To replace a dead one, remove it first and add the new one afterwards.

Examples:
  $ samsa nodes remove-controller 2 --dry-run
  $ samsa nodes remove-controller 2`,
    )
    .action((id, _, self) => run((of) => of.removeController(id, self.optsWithGlobals())))
}

export function addElect(program: Command, shared: CommandHooks): void {
  const run = runnerOf(shared, () => import('./elect.ts'))
  connecting(program.command('elect'))
    .description('give partitions without a leader the running replica with the best log')
    .argument('[topics...]', "also as patterns; none: all, with Kafka's internal topics")
    .option(
      '-p, --partition <n>',
      'default: all; repeatable',
      repeatable(countOption(0, 2 ** 31 - 1)),
    )
    .option('--execute', 'elect; without it, the command only compares the logs')
    .addHelpText(
      'after',
      `
This is an unclean election: records that the new leader lacks are lost, so first start each broker
that can return. Kafka's unclean election takes the first running replica, even an empty one. This
one takes the log that has the known committed records, the latest leader epoch and the most records.

The command needs permission to read the topics, and to describe and alter the cluster.

Examples:
  $ samsa elect                                     compare the logs of all partitions without a leader
  $ samsa elect orders --partition 0 --execute`,
    )
    .action((topics, options) => run((of) => of.runElect(topics, options)))
}
