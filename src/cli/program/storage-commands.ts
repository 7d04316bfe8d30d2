import { type Command, Option } from 'commander';
import { instanceCommandMs } from '../instance/shared/wait-for-instance.ts';
import { UsageError } from '../../base/usage-error.ts';
import {
  addListCommand,
  addNamespacedCommand,
  lazyClusterAction,
  formatOption,
  maxTimeoutMs,
  namespaceOption,
  noSizeOption,
  outputOption,
  targetProjectOption,
} from './flags.ts';
import { acceptStdinDocument } from './input-hooks.ts';

const examples = `
  muster storage create fast btrfs size=50GiB
  muster storage create nas nfs source=nas.example.com:/tank/muster
  muster storage volume create fast data size=20GiB
  muster storage volume attach fast data web /srv
  muster storage volume snapshot fast data before
  muster storage volume copy fast/data/before fast/data2`;

/** `lxc storage …`. `muster volume` is short for `muster storage volume`. */
export function addStorageCommands(program: Command): void {
  const load = () => import('../storage.ts');
  const storage = program
    .command('storage')
    .description('manage storage pools and volumes')
    .addHelpText('after', examples);
  addListCommand(storage, 'list the pools').action(lazyClusterAction(async () => (await load()).listPools));
  storage
    .command('info <pool>')
    .description("show a pool's state and usage on each member")
    .action(lazyClusterAction(async () => (await load()).printPool));
  storage
    .command('show <pool>')
    .description('print a pool as YAML')
    .action(lazyClusterAction(async () => (await load()).showPool));
  storage
    .command('edit <pool>')
    .description('edit a pool in an editor, or from standard input')
    .action(lazyClusterAction(async () => (await load()).editPool, maxTimeoutMs));
  acceptStdinDocument('StoragePool', storage.command('create <pool> <driver> [settings...]'))
    .description('create a pool on every member, with the driver dir, btrfs, lvm, zfs, ceph, cephfs or nfs')
    .option('--target <member>', 'the member that source=... applies to')
    .action(lazyClusterAction(async () => (await load()).createPool, instanceCommandMs));
  storage
    .command('set <pool> <settings...>')
    .description('change a pool; size=100GiB grows a loop file')
    .option('--target <member>', 'set the size on this member only; size= removes it')
    .action(lazyClusterAction(async () => (await load()).changePool));
  storage
    .command('delete <pool>')
    .description('delete an unused pool')
    .action(lazyClusterAction(async () => (await load()).deletePool));
  storage
    .command('bucket [words...]', { hidden: true })
    .description('not supported')
    .allowUnknownOption()
    .action(() => {
      throw new UsageError(
        'S3 buckets are not supported; run an object store in an instance, or use your Ceph gateway',
      );
    });
  addVolumeCommands(storage);
  addVolumeCommands(program);
}

function addVolumeCommands(parent: Command): void {
  const load = () => import('../volume/volumes.ts');
  const volume = parent
    .command('volume')
    .description('manage custom volumes, which outlive the instances that use them');
  addNamespacedCommand(volume, 'list [pool]', 'list the volumes')
    .alias('ls')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(lazyClusterAction(async () => (await load()).listVolumes));
  volume
    .command('info <pool> <volume>')
    .description("show a volume's state, users and snapshots")
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).printVolume));
  addVolumeFormCommands(volume);
  acceptStdinDocument('StorageVolume', volume.command('create <pool> <volume> [settings...]'))
    .description('create a volume, for example with size=20GiB')
    .addOption(
      new Option('--type <type>', 'content type; block is a disk for virtual machines').choices([
        'filesystem',
        'block',
      ]),
    )
    .option('--target <member>', 'the target member; default: that of the first instance that uses it')
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).createVolume, instanceCommandMs));
  volume
    .command('set <pool> <volume> <settings...>')
    .description('change a volume, even while it is in use: size=30GiB, snapshots.schedule=@daily')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).changeVolume, instanceCommandMs));
  volume
    .command('unset <pool> <volume> <key>')
    .description('unset a setting, such as its size')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).unsetVolumeKey, instanceCommandMs));
  volume
    .command('delete <pool> <volume>')
    .description('delete an unused volume, or its snapshot: VOLUME/SNAPSHOT')
    .option('--purge', 'erase it at once, instead of keeping it in the trash')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).deleteVolume));
  addNamespacedCommand(
    volume,
    'attach <pool> <volume> <instance> [place...]',
    'attach a volume to an instance, even while it runs: [DEVICE] PATH, or [DEVICE] for a block or iso volume',
  ).action(lazyClusterAction(async () => (await load()).attachVolume));
  addNamespacedCommand(
    volume,
    'detach <pool> <volume> <instance> [device]',
    'detach a volume from an instance',
  ).action(lazyClusterAction(async () => (await load()).detachVolume));
  addVolumeSnapshotCommands(volume);
  addVolumeCopyCommands(volume);
}

function addVolumeFormCommands(volume: Command): void {
  const load = () => import('../volume/volumes.ts');
  addNamespacedCommand(volume, 'show <pool> <volume>', 'print a volume as YAML')
    .addOption(whoseOption())
    .action(lazyClusterAction(async () => (await load()).showVolume));
  addNamespacedCommand(volume, 'edit <pool> <volume>', 'edit a volume in an editor, or from standard input')
    .addOption(whoseOption())
    .action(lazyClusterAction(async () => (await load()).editVolume, maxTimeoutMs));
}

function addVolumeSnapshotCommands(volume: Command): void {
  const load = () => import('../volume/volumes.ts');
  volume
    .command('snapshot <pool> <volume> [name]')
    .description('create a snapshot of a volume, even while it is in use')
    .option('--expiry <duration>', 'how long to keep it, such as 7d; default: forever')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).snapshotVolume, instanceCommandMs));
  volume
    .command('restore <pool> <volume> <snapshot>')
    .description('restore a volume from a snapshot; the instances that use it must be stopped')
    .option('--purge', 'erase the present disk at once, instead of keeping it in the trash')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).restoreVolume, instanceCommandMs));
}

function addVolumeCopyCommands(volume: Command): void {
  const load = () => import('../volume/copies.ts');
  volume
    .command('copy <source> <target>')
    .alias('cp')
    .description(
      'copy POOL/VOLUME, or POOL/VOLUME/SNAPSHOT, to POOL/VOLUME; the prefix LINK: names a linked cluster',
    )
    .option('--refresh', 'between clusters: update an existing copy')
    .option('--volume-only', 'between clusters: omit its snapshots')
    .addOption(whoseOption())
    .option('--destination-target <member>', 'the target member; default: the same member')
    .addOption(noSizeOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).copyVolume, maxTimeoutMs));
  volume
    .command('move <source> <target>')
    .alias('mv')
    .description(
      'move an unused POOL/VOLUME with its snapshots to another member, name or namespace; LINK:POOL/VOLUME is in a linked cluster',
    )
    .option('--destination-target <member>', 'the target member')
    .addOption(whoseOption())
    .addOption(targetProjectOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await import('../volume/move.ts')).moveVolume, maxTimeoutMs));
  volume
    .command('export <pool> <volume> [file]')
    .description('export a volume with its snapshots to a file, even while it is in use')
    .option('--volume-only', 'omit its snapshots')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await import('../export.ts')).exportVolume, maxTimeoutMs));
  volume
    .command('import <pool> <file> [name]')
    .description('import a volume from a Muster, LXD or Incus export, a tarball or an ISO image')
    .addOption(
      new Option('--type <type>', 'content type; default: iso for a name that ends with .iso').choices([
        'backup',
        'iso',
      ]),
    )
    .option('--target <member>', 'the target member; default: any')
    .option('--dry-run', 'print the volume as YAML, and create nothing')
    .addOption(noSizeOption())
    .addOption(namespaceOption())
    .action(
      lazyClusterAction(async () => (await import('../import/import.ts')).importAnyVolume, maxTimeoutMs),
    );
}

function whoseOption(): Option {
  return new Option(
    '--target <member>',
    "the volume's member, if several members have a volume of that name",
  );
}
