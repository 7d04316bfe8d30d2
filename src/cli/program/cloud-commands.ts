import { type Command, InvalidArgumentError } from 'commander';
import { lazyAction, lazyClusterAction } from './flags.ts';
import { dataDirOption } from './joining-commands.ts';

const growing = () => import('../cloud/init.ts');
const disks = () => import('../cloud/disks.ts');
const preseedHelp = 'answers in MicroCloud\'s YAML format, the same for all hosts; "-" is standard input';
const elsewhere =
  '\n' +
  'With --kubeconfig or KUBECONFIG, it sets up the existing members of that cluster and does not ' +
  'change this host.\n' +
  'If it is interrupted, run it again to continue.';

export function addCloudCommands(program: Command): void {
  const cloud = program
    .command('cloud')
    .description('set up bare hosts as a cloud: members, local disks, Ceph and OVN');
  withGrowing(withSelf(cloud.command('init')))
    .description('bootstrap a cluster on this host, let others join, and set up storage and networks on all')
    .option(
      '--anew',
      'after a restore on new hosts: first discard the Ceph cluster and disks of the old ones',
    )
    .action(lazyAction(async () => (await growing()).initCloud));
  withSelf(cloud.command('join'))
    .description('join this host while "muster cloud init" or "muster cloud add" runs on another')
    .option('--preseed <file>', preseedHelp)
    .option('--initiator-address <address>', 'contact this host directly, if multicast does not reach it')
    .addOption(dataDirOption())
    .action(lazyAction(async () => (await growing()).joinCloud));
  withGrowing(cloud.command('add'))
    .description('let more hosts join, and set up their storage and networks')
    .action(lazyAction(async () => (await growing()).addToCloud));
  cloud
    .command('remove <member>')
    .description("move a member's instances and Ceph data to the others, and remove it")
    .option('-f, --force', 'for a lost member: discard the instances and volumes that only it has')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(lazyAction(async () => (await import('../cloud/remove.ts')).removeFromCloud));
  cloud
    .command('status')
    .description('show the services of each member, and any problems')
    .addHelpText('after', '\nExit code: 0 no problems, 1 errors, 3 warnings only.')
    .action(lazyClusterAction(async () => (await import('../cloud/status.ts')).printCloud));
  addDiskCommands(cloud.command('disk').description("manage the members' disks and Ceph's disks"));
}

function addDiskCommands(disk: Command): void {
  disk
    .command('list')
    .description('list the disks of all members, and their contents')
    .action(lazyClusterAction(async () => (await disks()).listDisks));
  withPlan(disk.command('add <member> <path>'))
    .description('add a disk to Ceph')
    .option('--wipe', 'wipe the disk if it is not empty; its data is lost')
    .action(lazyAction(async () => (await disks()).addDisk));
  disk
    .command('remove <member> <disk>')
    .description('move the data off a Ceph disk (path, CephDisk or osd.N), and remove it')
    .option('-f, --force', 'do not wait for its data to move; data without another copy is lost')
    .option('-y, --yes', 'do not ask for confirmation')
    .option('--no-wait', 'return as soon as the cluster has accepted the request')
    .action(lazyAction(async () => (await disks()).removeDisk));
  disk
    .command('wipe <member> <path>')
    .description('wipe an unused disk; its data is lost')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(lazyAction(async () => (await disks()).wipeDisk));
}

function withSelf(command: Command): Command {
  return command
    .option('--name <name>', 'name of this member; default: the host name')
    .option('--address <host:port>', 'address at which the other members reach this one');
}

function withGrowing(command: Command): Command {
  return withPlan(command)
    .option('--preseed <file>', preseedHelp)
    .option('--expect <hosts>', 'number of additional hosts to wait for', readCount)
    .addOption(dataDirOption())
    .addHelpText('after', elsewhere);
}

function withPlan(command: Command): Command {
  return command
    .option('--dry-run', 'show the plan, and change nothing')
    .option('-y, --yes', 'apply the plan without asking')
    .option('--no-wait', 'return as soon as the cluster has accepted the request');
}

function readCount(text: string): number {
  if (/^\d\d?$/.test(text)) return Number(text);
  throw new InvalidArgumentError('write a number from 0 to 99');
}
