import type { Command } from 'commander';
import {
  addNamespacedCommand,
  lazyClusterAction,
  formatOption,
  maxTimeoutMs,
  noWaitOption,
  outputOption,
} from './flags.ts';
import { acceptStdinDocument } from './input-hooks.ts';

/** Adds the `muster replicator` commands, which correspond to `lxc replicator`. */
export function addReplicatorCommands(program: Command): void {
  const load = () => import('../replicator/replicators.ts');
  const replicator = program.command('replicator').description('replicate a namespace to a linked cluster');
  const add = (usage: string, description: string): Command =>
    addNamespacedCommand(replicator, usage, description);
  acceptStdinDocument(
    'Replicator',
    add(
      'create <name> [key=value...]',
      'create a replicator: cluster=LINK, and optionally schedule, pool, maxLagSeconds, user.*',
    ),
  )
    .option('-d, --description <text>', 'a description')
    .action(lazyClusterAction(async () => (await load()).createReplicator));
  add('list', 'list the replicators and their lag')
    .alias('ls')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(lazyClusterAction(async () => (await load()).listReplicators));
  add('show <replicator>', 'show the details of a replicator')
    .addOption(outputOption('yaml'))
    .action(lazyClusterAction(async () => (await load()).showReplicator));
  add('info <replicator>', 'show its last run, and the age of each copy').action(
    lazyClusterAction(async () => (await load()).printReplicatorInfo),
  );
  add('edit <replicator>', 'edit it in an editor, or from standard input').action(
    lazyClusterAction(
      async () => (await import('../shared/forms/edit-settings.ts')).editReplicator,
      maxTimeoutMs,
    ),
  );
  add('get <replicator> <key>', 'print a key').action(
    lazyClusterAction(async () => (await load()).getReplicatorKey),
  );
  add('set <replicator> <key=value...>', 'set keys').action(
    lazyClusterAction(async () => (await load()).setReplicatorKeys),
  );
  add('unset <replicator> <key>', 'unset a key').action(
    lazyClusterAction(async () => (await load()).unsetReplicatorKey),
  );
  add('delete <replicator>', 'delete a replicator, and keep the copies')
    .alias('rm')
    .action(lazyClusterAction(async () => (await load()).deleteReplicator));
  add('run <replicator>', 'replicate everything now')
    .option('--restore', 'copy in reverse, into this namespace, which must be a standby')
    .addOption(noWaitOption())
    .action(lazyClusterAction(async () => (await load()).runReplicator, maxTimeoutMs));
}

/** Adds the commands that correspond to `lxc project promote-replica` and its related commands. */
export function addReplicaModeCommands(project: Command): void {
  const load = () => import('../replicator/replica-modes.ts');
  project
    .command('promote-replica <namespace>')
    .description('promote a namespace to leader, which starts its instances')
    .option('--force', 'do not check with the other cluster')
    .option(
      '--heir <link>',
      'linked cluster that may fence this cluster and take over; can also be set on a leader',
    )
    .option('--no-heir', "remove the leader's failover target (heir)")
    .action(lazyClusterAction(async () => (await load()).promoteReplica));
  project
    .command('demote-replica <namespace>')
    .description('demote a namespace to standby, which stops its instances and accepts replicas')
    .option('--from <link>', 'the cluster to accept replicas from; it is remembered')
    .option('--force', 'proceed even if no source cluster is set')
    .action(lazyClusterAction(async () => (await load()).demoteReplica));
  project
    .command('clear-replica <namespace>')
    .description('turn a leader or standby back into an ordinary namespace')
    .option('--force', 'proceed even if replica instances would start')
    .action(lazyClusterAction(async () => (await load()).clearReplica));
}
