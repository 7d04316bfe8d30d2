import type { Command } from 'commander';
import { lazyClusterAction, maxTimeoutMs } from './flags.ts';

/** `muster stray …`: instances and volumes that exist on a host, but that the cluster does not know there. */
export function addStrayCommands(program: Command): void {
  const stray = program
    .command('stray')
    .description('manage strays: orphaned instances and volumes on hosts, for example after a recovery');
  const load = () => import('../stray.ts');
  stray
    .command('list')
    .alias('ls')
    .description('list them')
    .action(lazyClusterAction(async () => (await load()).listStrays));
  stray
    .command('adopt [strays...]')
    .description(
      'adopt strays unchanged, by ID or by unique name; one of a healed instance is swapped with its disks',
    )
    .option('--member <name>', 'only strays on this member, if several have a copy')
    .option('--all', 'all strays that have no instance in the cluster')
    .action(lazyClusterAction(async () => (await load()).adoptStrays, maxTimeoutMs));
  stray
    .command('discard <strays...>')
    .description('delete strays from their hosts, with their disks')
    .option('--member <name>', 'only strays on this member, if several have a copy')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(lazyClusterAction(async () => (await load()).discardStrays));
}
