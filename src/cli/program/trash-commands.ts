import type { Command } from 'commander';
import {
  addListCommand,
  addNamespacedCommand,
  lazyClusterAction,
  maxTimeoutMs,
  namespaceOption,
} from './flags.ts';

/** `muster trash …`: erased disks that can still be restored. */
export function addTrashCommands(program: Command): void {
  const trash = program.command('trash').description('list, restore and purge erased disks');
  const load = () => import('../trash.ts');
  addListCommand(
    trash,
    'list the erased disks, newest first; those of deleted namespaces are in muster-system',
  )
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).listTrash));
  addNamespacedCommand(trash, 'restore [item]', 'restore an item, or the newest one of an instance or volume')
    .option('--instance <name>', 'the newest item of this instance')
    .option('--volume <name>', 'the newest item of this volume')
    .option('--as <name>', 'restore it under another name')
    .option('--overwrite', 'swap it with the disk and settings of what has its name, which go to the trash')
    .option('--keep-volumes', "leave an instance's volumes as they are")
    .action(lazyClusterAction(async () => (await load()).restoreTrash, maxTimeoutMs));
  addNamespacedCommand(trash, 'purge [items...]', 'erase items for good')
    .option('--all', 'all items of the namespace, except strays')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(lazyClusterAction(async () => (await load()).purgeTrash, maxTimeoutMs));
}
