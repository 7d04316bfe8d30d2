import { type Command, Option } from 'commander';
import { instanceCommandMs } from '../instance/shared/wait-for-instance.ts';
import {
  addNamespacedCommand,
  lazyClusterAction,
  listOption,
  maxTimeoutMs,
  namespaceOption,
  noSizeOption,
} from './flags.ts';

/** `lxc snapshot`, `restore` and the commands built on them. As in LXD, a snapshot is named INSTANCE/NAME. */
export function addSnapshotCommands(program: Command): void {
  const load = () => import('../instance/snapshots.ts');
  program
    .command('snapshot <instance> [name]')
    .description('create a snapshot of an instance, even while it runs')
    .option('--expiry <duration>', 'how long to keep it, such as 7d; default: forever')
    .option('--stateful', 'include the memory state of a running virtual machine')
    .addOption(
      new Option(
        '--with-volumes',
        'include the volumes that only it writes, at the same instant; the default',
      ).conflicts('stateful'),
    )
    .addOption(withoutVolumesOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).takeSnapshot, instanceCommandMs));
  addNamespacedCommand(
    program,
    'restore <instance> <snapshot>',
    'restore an instance from a snapshot; the present disk goes to the trash, if that is on',
  )
    .option('--purge', 'erase the present disk at once, instead of keeping it in the trash')
    .option('--with-settings', 'also restore the settings that the instance had then')
    .option('--with-volumes', "restore the snapshot's volumes even if others write to them, or it lacks one")
    .option('--without-volumes', 'restore only the root disk, and leave its volumes as they are')
    .action(lazyClusterAction(async () => (await load()).restoreSnapshot, instanceCommandMs));
  program
    .command('publish <instance>')
    .description(
      'create an image from an instance, even while it runs, or from a snapshot: INSTANCE/SNAPSHOT',
    )
    .option('--alias <name>', "name of the image; default: the instance's name")
    .option('--reuse', 'replace the content of an image that has this name')
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).publishInstance, maxTimeoutMs));
  program
    .command('export <instance> [file]')
    .description('export an instance with its snapshots to a file, even while it runs')
    .option('--instance-only', 'omit its snapshots')
    .option('--with-volumes', 'include the volumes that only it writes, without their snapshots; the default')
    .addOption(withoutVolumesOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await import('../export.ts')).exportInstance, maxTimeoutMs));
  program
    .command('import <file> [name]')
    .description(
      'import an instance from a Muster, LXD or Incus export, a Proxmox dump, a root file system or a disk',
    )
    .option('--target <member>', 'the target member or @GROUP')
    .option('-s, --storage <pool>', 'the pool for its root disk')
    .option('--network <network>', 'the network for its NICs')
    .addOption(listOption('-p, --profile <profile>', 'a profile, instead of its original profiles'))
    .option('--no-profiles', 'copy the settings of its original profiles into the instance')
    .addOption(listOption('-c, --config <key=value>', 'a setting to change'))
    .addOption(listOption('-d, --device <name,key=value>', 'a device to change'))
    .option('--dry-run', 'print the instance as YAML, and create nothing')
    .addOption(noSizeOption())
    .addOption(namespaceOption())
    .action(
      lazyClusterAction(async () => (await import('../import/import.ts')).importAnyInstance, maxTimeoutMs),
    );
}

export function withoutVolumesOption(): Option {
  return new Option('--without-volumes', 'take only the root disk').conflicts('withVolumes');
}
