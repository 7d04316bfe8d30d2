import { type Command, Option } from 'commander';
import { instanceCommandMs } from '../instances/wait-for-instance.ts';
import { UsageError } from '../usage-error.ts';
import {
  doesInCluster,
  formatOption,
  longestMs,
  namespaceOption,
  targetProjectOption,
  noSizeOption,
  outputOption,
} from './flags.ts';

const examples = `
  muster storage create fast btrfs size=50GiB
  muster storage volume create fast data size=20GiB
  muster storage volume attach fast data web /srv
  muster storage volume snapshot fast data before
  muster storage volume copy fast/data/before fast/data2`;

/** `lxc storage …`. `muster volume` is short for `muster storage volume`. */
export function addStorageCommands(program: Command): void {
  const load = () => import('../commands/storage/storage-pools.ts');
  const storage = program
    .command('storage')
    .description('pools for the disks of instances, and volumes of their own')
    .addHelpText('after', examples);
  storage
    .command('list')
    .alias('ls')
    .description('list the pools')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await load()).listPools));
  storage
    .command('info <pool>')
    .description('show what each member has of a pool, and how full that is')
    .action(doesInCluster(async () => (await load()).printPool));
  storage
    .command('create <pool> <driver> [settings...]')
    .description('make a pool on every member, with the driver dir, btrfs, lvm, zfs, ceph or cephfs')
    .option('--target <member>', 'whose source=... it is')
    .action(doesInCluster(async () => (await load()).createPool, instanceCommandMs));
  storage
    .command('set <pool> <settings...>')
    .description('change a pool; one in a file grows with size=100GiB')
    .action(doesInCluster(async () => (await load()).changePool));
  storage
    .command('delete <pool>')
    .description('delete a pool that nothing uses')
    .action(doesInCluster(async () => (await load()).deletePool));
  storage
    .command('bucket [words...]', { hidden: true })
    .description('not served')
    .allowUnknownOption()
    .action(() => {
      throw new UsageError(
        'buckets (S3) are not served; run an object store in an instance, or use the gateway of your Ceph',
      );
    });
  addVolumeCommands(storage);
  addVolumeCommands(program);
}

function addVolumeCommands(parent: Command): void {
  const load = () => import('../commands/storage/storage-volumes.ts');
  const volume = parent.command('volume').description('disks that outlive the instances which use them');
  volume
    .command('list [pool]')
    .alias('ls')
    .description('list the volumes')
    .addOption(namespaceOption())
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await load()).listVolumes));
  volume
    .command('info <pool> <volume>')
    .description('say how a volume is, who uses it, and which snapshots it has')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).printVolume));
  volume
    .command('create <pool> <volume> [settings...]')
    .description('make a volume, such as with size=20GiB')
    .addOption(
      new Option('--type <type>', 'block is a disk for virtual machines').choices(['filesystem', 'block']),
    )
    .option('--target <member>', 'where; by default with the first instance that uses it')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).createVolume, instanceCommandMs));
  volume
    .command('set <pool> <volume> <settings...>')
    .description('change a volume, also while it is used: size=30GiB, snapshots.schedule=@daily')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).changeVolume, instanceCommandMs));
  volume
    .command('unset <pool> <volume> <key>')
    .description('take a setting away, such as its size')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).unsetVolumeKey, instanceCommandMs));
  volume
    .command('delete <pool> <volume>')
    .description('delete a volume that no instance names, or its snapshot: VOLUME/SNAPSHOT')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).deleteVolume));
  volume
    .command('attach <pool> <volume> <instance> [place...]')
    .description(
      'mount a volume in an instance, also while it runs: [DEVICE] PATH, or [DEVICE] for a block or iso volume',
    )
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).attachVolume));
  volume
    .command('detach <pool> <volume> <instance> [device]')
    .description('take a volume away from an instance')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).detachVolume));
  addVolumeSnapshotCommands(volume);
  addVolumeCopyCommands(volume);
}

function addVolumeSnapshotCommands(volume: Command): void {
  const load = () => import('../commands/storage/storage-volumes.ts');
  volume
    .command('snapshot <pool> <volume> [name]')
    .description('keep a volume as it is now, also while it is used')
    .option('--expiry <duration>', 'how long it is kept, such as 7d; without it, for ever')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).snapshotVolume, instanceCommandMs));
  volume
    .command('restore <pool> <volume> <snapshot>')
    .description('give a volume the files of a snapshot again; the instances that use it have to be stopped')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).restoreVolume, instanceCommandMs));
}

function addVolumeCopyCommands(volume: Command): void {
  const load = () => import('../commands/storage/volume-copies.ts');
  volume
    .command('copy <source> <target>')
    .alias('cp')
    .description(
      'copy POOL/VOLUME, or POOL/VOLUME/SNAPSHOT, to POOL/VOLUME; LINK: before one names a linked cluster',
    )
    .option('--refresh', 'between clusters: bring a copy that is there up to date')
    .option('--volume-only', 'between clusters: without its snapshots')
    .addOption(whoseOption())
    .option('--destination-target <member>', 'where the copy goes; by default to the same member')
    .addOption(noSizeOption())
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).copyVolume, longestMs));
  volume
    .command('move <source> <target>')
    .alias('mv')
    .description(
      'move POOL/VOLUME, which no instance uses, with its snapshots to another member, name or namespace; LINK:POOL/VOLUME is in a linked cluster',
    )
    .option('--destination-target <member>', 'where it goes')
    .addOption(whoseOption())
    .addOption(targetProjectOption())
    .addOption(namespaceOption())
    .action(
      doesInCluster(async () => (await import('../commands/storage/volume-move.ts')).moveVolume, longestMs),
    );
  volume
    .command('export <pool> <volume> [file]')
    .description('write a volume with its snapshots into one file, also while it is used')
    .option('--volume-only', 'without its snapshots')
    .addOption(whoseOption())
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).exportVolume, longestMs));
  volume
    .command('import <pool> <file> [name]')
    .description('make a volume from an export of Muster, LXD or Incus, a tarball or an ISO image')
    .addOption(
      new Option('--type <type>', 'by default iso for a name that ends with .iso').choices(['backup', 'iso']),
    )
    .option('--target <member>', 'where; by default on any member')
    .option('--dry-run', 'print the volume as YAML, and make nothing')
    .addOption(noSizeOption())
    .addOption(namespaceOption())
    .action(
      doesInCluster(async () => (await import('../commands/backup-import.ts')).importAnyVolume, longestMs),
    );
}

function whoseOption(): Option {
  return new Option(
    '--target <member>',
    'whose volume is meant, where several members have one of that name',
  );
}
