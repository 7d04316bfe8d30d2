import type { Command } from 'commander';
import { addList, doesInCluster, longestMs, outputOption } from './flags.ts';
import { takesInput } from './input-hooks.ts';

/** `muster cluster group …`. */
export function addClusterGroupCommands(cluster: Command): void {
  const load = () => import('../cluster/groups.ts');
  const group = cluster
    .command('group')
    .description('manage cluster groups: named sets of members for placement');
  addList(group, 'list the groups and their members').action(
    doesInCluster(async () => (await load()).listGroups),
  );
  group
    .command('show <group>')
    .description('show the details of a group')
    .addOption(outputOption('yaml'))
    .action(doesInCluster(async () => (await load()).showGroup));
  group
    .command('edit <group>')
    .description('edit a group in an editor, or from standard input')
    .action(doesInCluster(async () => (await load()).editGroup, longestMs));
  takesInput('ClusterGroup', group.command('create <group>'))
    .description('create an empty group')
    .option('--description <text>', 'a description')
    .action(doesInCluster(async () => (await load()).createGroup));
  group
    .command('delete <group>')
    .description('delete an empty group')
    .alias('rm')
    .action(doesInCluster(async () => (await load()).deleteGroup));
  group
    .command('assign <member> <groups>')
    .description('set the groups of a member, separated by commas')
    .action(doesInCluster(async () => (await load()).assignGroups));
  group
    .command('add <member> <group>')
    .description('add a member to a group')
    .action(doesInCluster(async () => (await load()).addToGroup));
  group
    .command('remove <member> <group>')
    .description('remove a member from a group')
    .action(doesInCluster(async () => (await load()).removeFromGroup));
}
