import { type Command, InvalidArgumentError } from 'commander';
import { does, doesInCluster } from './flags.ts';
import { dataDirOption } from './joining-commands.ts';

const growing = () => import('../commands/cloud/cloud-init.ts');
const disks = () => import('../commands/cloud/cloud-disks.ts');
const preseedHelp = 'the answers, in the YAML of MicroCloud, the same for all hosts; "-" is standard input';
const elsewhere =
  '\nWith --kubeconfig or KUBECONFIG it works on the members that this cluster has, and leaves this host alone.\n' +
  'Run again, it goes on where it was.';

export function addCloudCommands(program: Command): void {
  const cloud = program
    .command('cloud')
    .description('a whole cloud from bare hosts: members, local disks, Ceph and OVN');
  withGrowing(withSelf(cloud.command('init')))
    .description('found a cluster on this host, let others join, and set up storage and networks on all')
    .option('--anew', 'after a restore on new hosts: give up the Ceph and the disks of the former ones first')
    .action(does(async () => (await growing()).initCloud));
  withSelf(cloud.command('join'))
    .description('make this host a member, while "muster cloud init" or "muster cloud add" runs on another')
    .option('--preseed <file>', preseedHelp)
    .option('--initiator-address <address>', 'ask this host, where multicast does not reach it')
    .addOption(dataDirOption())
    .action(does(async () => (await growing()).joinCloud));
  withGrowing(cloud.command('add'))
    .description('let further hosts join, and give them their parts')
    .action(does(async () => (await growing()).addToCloud));
  cloud
    .command('remove <member>')
    .description('move its instances and its part of Ceph to the others, and remove it')
    .option('-f, --force', 'of one that is lost: give up the instances and volumes that only it has')
    .option('-y, --yes', 'do not ask')
    .action(does(async () => (await import('../commands/cloud/cloud-remove.ts')).removeFromCloud));
  cloud
    .command('status')
    .description('show the parts of each member, and what is wrong')
    .addHelpText('after', '\nExit code: 0 all is well, 1 something is bad, 3 there are warnings only.')
    .action(doesInCluster(async () => (await import('../commands/cloud/cloud-status.ts')).printCloud));
  addDiskCommands(cloud.command('disk').description('the disks of the members, and those of Ceph'));
}

function addDiskCommands(disk: Command): void {
  disk
    .command('list')
    .description('show the disks of all members, and what they hold')
    .action(doesInCluster(async () => (await disks()).listDisks));
  withPlan(disk.command('add <member> <path>'))
    .description('give a disk to Ceph')
    .option('--wipe', 'also if it is not empty; what it holds is lost')
    .action(does(async () => (await disks()).addDisk));
  disk
    .command('remove <member> <disk>')
    .description('take a disk out of Ceph, by its path, its CephDisk or as osd.N, after its data has moved')
    .option('-f, --force', 'do not wait for its data; what no other disk has is lost')
    .option('-y, --yes', 'do not ask')
    .option('--no-wait', 'return as soon as the cluster has accepted it')
    .action(does(async () => (await disks()).removeDisk));
  disk
    .command('wipe <member> <path>')
    .description('make a disk empty that is not in use; what it holds is lost')
    .option('-y, --yes', 'do not ask')
    .action(does(async () => (await disks()).wipeDisk));
}

function withSelf(command: Command): Command {
  return command
    .option('--name <name>', 'of this member; the host name by default')
    .option('--address <host:port>', 'where the other members reach this one');
}

function withGrowing(command: Command): Command {
  return withPlan(command)
    .option('--preseed <file>', preseedHelp)
    .option('--expect <hosts>', 'so many further hosts join now', readCount)
    .addOption(dataDirOption())
    .addHelpText('after', elsewhere);
}

function withPlan(command: Command): Command {
  return command
    .option('--dry-run', 'show the plan, and change nothing')
    .option('-y, --yes', 'carry out the plan without asking')
    .option('--no-wait', 'return as soon as the cluster has accepted it');
}

function readCount(text: string): number {
  if (/^\d\d?$/.test(text)) return Number(text);
  throw new InvalidArgumentError('write a number from 0 to 99');
}
