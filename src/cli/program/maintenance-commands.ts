import { type Command, Option } from 'commander';
import { lazyClusterAction, maxTimeoutMs, noWaitOption, readNumber } from './flags.ts';

/** Adds the commands `muster cluster evacuate`, `restore`, `upgrade`, `shutdown` and `balance`. */
export function addMaintenanceCommands(cluster: Command): void {
  const load = () => import('../cluster/maintenance.ts');
  addSharedFlags(cluster.command('evacuate <member>'))
    .description('evacuate a member: move its instances away or stop them')
    .option(
      '--action <mode>',
      'for all instances: auto, migrate, refresh-migrate, live-migrate, stop, stateful-stop or force-stop',
    )
    .option('--force', 'evacuate even if the database has no quorum without the member')
    .action(lazyClusterAction(async () => (await load()).evacuateMember, maxTimeoutMs));
  addSharedFlags(cluster.command('restore <member>'))
    .description('put a member back into service, and move its instances back')
    .addOption(new Option('--action <mode>', 'do not move instances back').choices(['skip']))
    .action(lazyClusterAction(async () => (await load()).restoreMember, maxTimeoutMs));
  cluster
    .command('upgrade')
    .description(
      'update the packages of all hosts, one at a time: evacuate, update, reboot if needed, restore',
    )
    .option('--dry-run', 'only show the plan')
    .addOption(new Option('--cancel', 'cancel an upgrade').conflicts('dryRun'))
    .addOption(
      new Option(
        '--finish',
        "enable the new release's features; the previous release can then no longer be installed",
      ).conflicts('cancel'),
    )
    .option('-y, --yes', 'do not ask for confirmation')
    .addOption(noWaitOption())
    .action(
      lazyClusterAction(async () => (await import('../cluster/upgrade.ts')).upgradeCluster, maxTimeoutMs),
    );
  cluster
    .command('shutdown')
    .description('stop all instances in order, and then Ceph, so that all hosts can be powered off')
    .option(
      '--kill-after <seconds>',
      'kill the instances that still run after this time, 10 to 3600 (default: 600)',
      readNumber(10, 3_600),
    )
    .addOption(new Option('--cancel', 'end a shutdown, and start the instances again').conflicts('killAfter'))
    .option('-y, --yes', 'do not ask for confirmation')
    .addOption(noWaitOption())
    .action(
      lazyClusterAction(async () => (await import('../cluster/shutdown.ts')).shutDownCluster, maxTimeoutMs),
    );
  cluster
    .command('balance')
    .description(
      'show the moves that repair placement groups, and then those of the next round of rebalancing',
    )
    .option('--repair', 'carry out the moves that repair placement groups, and wait for them')
    .action(
      lazyClusterAction(async () => (await import('../cluster/balance.ts')).balanceCluster, maxTimeoutMs),
    );
}

function addSharedFlags(command: Command): Command {
  return command
    .option('--dry-run', 'only show what would happen to each instance')
    .option('--ignore-budgets', 'ignore disruption budgets')
    .option('-y, --yes', 'do not ask for confirmation')
    .addOption(noWaitOption());
}
