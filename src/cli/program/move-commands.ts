import type { Command } from 'commander';
import {
  doesInCluster,
  listOption,
  longestMs,
  namespaceOption,
  noWaitOption,
  targetProjectOption,
} from './flags.ts';

/** `lxc copy`, `move`, `rename` and `rebuild`. */
export function addMoveCommands(program: Command): void {
  const load = () => import('../commands/instance/instance-copy.ts');
  program
    .command('copy <source> <name>')
    .alias('cp')
    .description(
      'make an instance with the disk of another one, or of its snapshot: INSTANCE/SNAPSHOT; LINK:NAME is in a linked cluster',
    )
    .option('--target <member>', 'where it goes, or @GROUP; by default to the same member')
    .option(
      '-s, --storage <pool>',
      'storage pool for the root disk; between clusters or namespaces, also for its volumes',
    )
    .option('--refresh', 'between clusters: bring a stopped copy that is there up to date')
    .option('--instance-only', 'between clusters or namespaces: without its snapshots')
    .addOption(targetProjectOption())
    .addOption(listOption('-c, --config <key=value>', 'a setting to change'))
    .addOption(listOption('-d, --device <name,key=value>', 'a device to change'))
    .addOption(listOption('-p, --profile <profile>', 'a profile, instead of those of the original'))
    .option('--network <network>', 'the network of all its NICs')
    .addOption(noWaitOption())
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).copyInstance, longestMs));
  program
    .command('move <instance> [name]')
    .alias('mv')
    .description(
      'move an instance with its snapshots and volumes to another member, pool, namespace or cluster (LINK:NAME); it is restarted once, unless it moves live',
    )
    .option('--target <member>', 'where it goes, or @GROUP')
    .option(
      '-s, --storage <pool>',
      'storage pool for the root disk; between clusters or namespaces, also for its volumes',
    )
    .option('--instance-only', 'between clusters or namespaces: without its snapshots')
    .option('--live', 'between clusters: a virtual machine keeps running')
    .option('--cancel', 'let it stay where it is')
    .addOption(targetProjectOption())
    .addOption(noWaitOption())
    .addOption(namespaceOption())
    .action(
      doesInCluster(
        async () => (await import('../commands/instance/instance-move.ts')).moveInstance,
        longestMs,
      ),
    );
  program
    .command('rename <instance> <name>')
    .description('give an instance another name; one that runs is restarted')
    .addOption(noWaitOption())
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).renameInstance, longestMs));
  program
    .command('rebuild <image> [instance]')
    .usage('[options] [image] <instance>')
    .description(
      'make the root disk of an instance anew, from its image or another; snapshots and volumes stay',
    )
    .option('-f, --force', 'also of one that runs')
    .addOption(noWaitOption())
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).rebuildInstance, longestMs));
}
