import type { Command } from 'commander';
import {
  doesInCluster,
  formatOption,
  longestMs,
  namespaceOption,
  noWaitOption,
  outputOption,
} from './flags.ts';

/** `lxc replicator …`. */
export function addReplicatorCommands(program: Command): void {
  const load = () => import('../replication/replicators.ts');
  const replicator = program
    .command('replicator')
    .description('keep copies of a namespace in a linked cluster');
  const add = (usage: string, description: string): Command =>
    replicator.command(usage).description(description).addOption(namespaceOption());
  add('create <name> <key=value...>', 'make one: cluster=LINK, and schedule, pool, maxLagSeconds, user.*')
    .option('-d, --description <text>', 'a note for people')
    .action(doesInCluster(async () => (await load()).createReplicator));
  add('list', 'list the replicators and their lag')
    .alias('ls')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await load()).listReplicators));
  add('show <replicator>', 'show everything about one')
    .addOption(outputOption('yaml'))
    .action(doesInCluster(async () => (await load()).showReplicator));
  add('info <replicator>', 'show its last run, and how old each copy is').action(
    doesInCluster(async () => (await load()).printReplicatorInfo),
  );
  add('edit <replicator>', 'change it in an editor, or from standard input').action(
    doesInCluster(async () => (await import('../commands/edit-settings.ts')).editReplicator, longestMs),
  );
  add('get <replicator> <key>', 'print a key').action(
    doesInCluster(async () => (await load()).getReplicatorKey),
  );
  add('set <replicator> <key=value...>', 'set keys').action(
    doesInCluster(async () => (await load()).setReplicatorKeys),
  );
  add('unset <replicator> <key>', 'remove a key').action(
    doesInCluster(async () => (await load()).unsetReplicatorKey),
  );
  add('delete <replicator>', 'delete it; the copies stay')
    .alias('rm')
    .action(doesInCluster(async () => (await load()).deleteReplicator));
  add('run <replicator>', 'copy everything now')
    .option('--restore', 'the other way, into this namespace, which has to be a standby')
    .addOption(noWaitOption())
    .action(doesInCluster(async () => (await load()).runReplicator, longestMs));
}

/** `lxc project promote-replica` and its kin. */
export function addReplicaModeCommands(project: Command): void {
  const load = () => import('../replication/replica-modes.ts');
  project
    .command('promote-replica <namespace>')
    .description('make it the leader: its instances start')
    .option('--force', 'without asking the other cluster')
    .option('--heir <link>', 'the cluster that may switch this one off and take over; also for a leader')
    .option('--no-heir', 'a leader has none from now on')
    .action(doesInCluster(async () => (await load()).promoteReplica));
  project
    .command('demote-replica <namespace>')
    .description('make it a standby: its instances are shut down, and it takes replicas')
    .option('--from <link>', 'the cluster that it takes them from; it is remembered')
    .option('--force', 'also without one')
    .action(doesInCluster(async () => (await load()).demoteReplica));
  project
    .command('clear-replica <namespace>')
    .description('make it an ordinary namespace again')
    .option('--force', 'also if replicas start then')
    .action(doesInCluster(async () => (await load()).clearReplica));
}
