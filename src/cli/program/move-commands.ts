import type { Command } from 'commander';
import {
  lazyClusterAction,
  listOption,
  maxTimeoutMs,
  namespaceOption,
  noWaitOption,
  targetProjectOption,
} from './flags.ts';
import { withoutVolumesOption } from './snapshot-commands.ts';

/** Adds the commands that correspond to `lxc copy`, `move`, `rename` and `rebuild`. */
export function addMoveCommands(program: Command): void {
  const load = () => import('../instance/copy.ts');
  program
    .command('copy <source> <name>')
    .alias('cp')
    .description('copy an instance, or its snapshot: INSTANCE/SNAPSHOT; LINK:NAME is in a linked cluster')
    .option('--target <member>', 'the target member or @GROUP; default: the same member')
    .option(
      '-s, --storage <pool>',
      'storage pool for the root disk; between clusters or namespaces, also for its volumes',
    )
    .option('--refresh', 'between clusters: update an existing stopped copy')
    .option('--with-volumes', 'also copy the volumes that only it writes, as NAME-VOLUME; the default')
    .addOption(withoutVolumesOption())
    .option('--instance-only', 'between clusters or namespaces: omit its snapshots')
    .addOption(targetProjectOption())
    .addOption(listOption('-c, --config <key=value>', 'a setting to change'))
    .addOption(listOption('-d, --device <name,key=value>', 'a device to change'))
    .addOption(listOption('-p, --profile <profile>', "a profile, instead of the original's profiles"))
    .option('--network <network>', 'the network of all its NICs')
    .addOption(noWaitOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).copyInstance, maxTimeoutMs));
  program
    .command('move <instance> [name]')
    .alias('mv')
    .description(
      'move an instance with its snapshots and volumes to another member, pool, namespace or cluster (LINK:NAME); it is restarted once, unless it moves live',
    )
    .option('--target <member>', 'the target member or @GROUP')
    .option(
      '-s, --storage <pool>',
      'storage pool for the root disk; between clusters or namespaces, also for its volumes',
    )
    .option('--instance-only', 'between clusters or namespaces: omit its snapshots')
    .option('--live', 'between clusters: move a virtual machine live')
    .option('--cancel', 'cancel the move')
    .addOption(targetProjectOption())
    .addOption(noWaitOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await import('../instance/move.ts')).moveInstance, maxTimeoutMs));
  program
    .command('rename <instance> <name>')
    .description('rename an instance; a running one is restarted')
    .addOption(noWaitOption())
    .addOption(namespaceOption())
    .action(
      lazyClusterAction(async () => (await import('../instance/rename.ts')).renameInstance, maxTimeoutMs),
    );
  program
    .command('rebuild <image> [instance]')
    .usage('[options] [image] <instance>')
    .description(
      "recreate an instance's root disk from its image or another one; snapshots and volumes are kept",
    )
    .option('-f, --force', 'rebuild even if the instance is running')
    .option('--purge', 'erase the present disk at once, instead of keeping it in the trash')
    .addOption(noWaitOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).rebuildInstance, maxTimeoutMs));
}
