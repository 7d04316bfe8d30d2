import type { Command } from 'commander';
import { doesInCluster } from './flags.ts';

/** Instances and volumes that hosts have and the cluster does not know there. */
export function addStrayCommands(program: Command): void {
  const stray = program
    .command('stray')
    .description(
      'instances and volumes that hosts have and the cluster does not know there, as after a recovery',
    );
  const load = () => import('../commands/cluster/strays.ts');
  stray
    .command('list')
    .alias('ls')
    .description('list them')
    .action(doesInCluster(async () => (await load()).listStrays));
  stray
    .command('adopt [strays...]')
    .description('take them up again as they are: an ID of the list, or a name that is there once')
    .option('--member <name>', 'only those of this member, where several have a copy')
    .option('--all', 'all that the cluster has no instance of')
    .action(doesInCluster(async () => (await load()).adoptStrays));
  stray
    .command('discard <strays...>')
    .description('remove them from their hosts, with their disks')
    .option('--member <name>', 'only those of this member, where several have a copy')
    .option('-y, --yes', 'do not ask')
    .action(doesInCluster(async () => (await load()).discardStrays));
}
