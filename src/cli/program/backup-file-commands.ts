import { Option, type Command } from 'commander';
import {
  addListCommand,
  addNamespacedCommand,
  lazyAction,
  lazyClusterAction,
  formatOption,
  outputOption,
  readNumber,
} from './flags.ts';

/** `muster backup points`, `muster backup items` and `muster backup file …`. `addChoice` adds the flags that select and decrypt a backup. */
export function addBackupFileCommands(backup: Command, addChoice: (command: Command) => Command): void {
  const load = () => import('../backup/files.ts');
  addNamespacedCommand(backup, 'points', 'list the backups of a namespace, which its tenants can restore')
    .option('--instance <name>', 'only those that have this instance')
    .option('--volume <name>', 'only those that have this volume')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(lazyClusterAction(async () => (await import('../backup/restore-points.ts')).listRestorePoints));
  addChoice(backup.command('items <place>'))
    .description('list the instances, volumes and images in a backup; needs no cluster')
    .option('-n, --namespace <namespace>', 'only those of this namespace')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(lazyAction(async () => (await load()).listItems));
  const file = backup.command('file').description('read single files from a backup; needs no cluster');
  const addDisk = (command: Command): Command =>
    addChoice(command)
      .option('--volume', 'the path begins with the name of a volume, not of an instance')
      .option('--raw', 'for a VM or block volume: read its disk as the one file /root.img')
      .addOption(
        new Option(
          '--partition <number>',
          'for a VM or block volume: the partition to read, or 0 for a disk without any; default: the largest with ext4',
        )
          .argParser(readNumber(0, 1_024))
          .conflicts('raw'),
      )
      .option('-n, --namespace <namespace>', 'the namespace; default: the only one that has this name');
  addDisk(
    addListCommand(file, 'list a directory in a backup, such as web/etc', 'list <place> <directory>'),
  ).action(lazyAction(async () => (await load()).listFiles));
  addDisk(file.command('pull <place> <source> <destination>'))
    .description('copy a file, such as web/etc/hosts, out of a backup; "-" is standard output')
    .option('-r, --recursive', 'copy a directory into the destination directory')
    .option('-p, --create-dirs', 'create missing directories')
    .action(lazyAction(async () => (await load()).pullFile));
}
