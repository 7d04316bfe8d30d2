import type { Command } from 'commander';
import { instanceCommandMs } from '../instances/wait-for-instance.ts';
import { doesInCluster, listOption, longestMs, namespaceOption, noSizeOption } from './flags.ts';

/** `lxc snapshot`, `restore` and what builds on them. A snapshot is called INSTANCE/NAME, as there. */
export function addSnapshotCommands(program: Command): void {
  const load = () => import('../commands/instance/instance-snapshots.ts');
  program
    .command('snapshot <instance> [name]')
    .description('keep the disk of an instance as it is now, also while it runs')
    .option('--expiry <duration>', 'how long it is kept, such as 7d; without it, for ever')
    .option('--stateful', 'with the memory of a running virtual machine')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).takeSnapshot, instanceCommandMs));
  program
    .command('restore <instance> <snapshot>')
    .description('give an instance the disk of a snapshot again; what was written since is lost')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).restoreSnapshot, instanceCommandMs));
  program
    .command('publish <instance>')
    .description(
      'make an image of an instance as it is now, also while it runs, or of a snapshot: INSTANCE/SNAPSHOT',
    )
    .option('--alias <name>', 'what the image is called; else as the instance')
    .option('--reuse', 'replace the content of an image that has this name')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).publishInstance, longestMs));
  program
    .command('export <instance> [file]')
    .description('write an instance with its snapshots into one file, also while it runs')
    .option('--instance-only', 'without its snapshots')
    .addOption(namespaceOption())
    .action(
      doesInCluster(
        async () => (await import('../commands/instance/instance-export.ts')).exportInstance,
        longestMs,
      ),
    );
  program
    .command('import <file> [name]')
    .description(
      'make an instance from an export of Muster, LXD or Incus, a dump of Proxmox, a root file system or a disk',
    )
    .option('--target <member>', 'where it goes, or @GROUP')
    .option('-s, --storage <pool>', 'where its root disk is')
    .option('--network <network>', 'where its cards are')
    .addOption(listOption('-p, --profile <profile>', 'in the place of those that it had'))
    .option('--no-profiles', 'what its profiles said becomes its own')
    .addOption(listOption('-c, --config <key=value>', 'a setting to change'))
    .addOption(listOption('-d, --device <name,key=value>', 'a device to change'))
    .option('--dry-run', 'print the instance as YAML, and make nothing')
    .addOption(noSizeOption())
    .addOption(namespaceOption())
    .action(
      doesInCluster(async () => (await import('../commands/backup-import.ts')).importAnyInstance, longestMs),
    );
}
