import { type Command, InvalidArgumentError, Option } from 'commander';
import { does, doesInCluster, formatOption, listOption, outputOption } from './flags.ts';
import { dataDirOption } from './joining-commands.ts';

export function addHostCommands(program: Command): void {
  const host = program
    .command('host')
    .description('make hosts for a cluster: virtual machines, or machines of MAAS');
  addCreateCommand(host);
  host
    .command('list')
    .alias('ls')
    .description('show the hosts that were made for this cluster')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await import('../commands/host/hosts.ts')).listHosts));
  addPlaceOptions(host.command('delete <name...>'))
    .description('take their members out of the cluster, and delete or release the machines')
    .option(
      '--new-cluster <kubeconfig>',
      'of the cluster that "create" was to found, also if it has not got that far',
    )
    .option('--force', 'also where instances or volumes are lost, or the whole cluster')
    .option('-y, --yes', 'do not ask')
    .action(does(async () => (await import('../commands/host/host-delete.ts')).deleteHosts));
  host
    .command('connect-maas <url>')
    .description('tell the cluster of a MAAS server; the API key is asked for, or read from standard input')
    .action(does(async () => (await import('../commands/host/hosts.ts')).connectMaas));
  host
    .command('hand-over', { hidden: true })
    .description("give this host's kubeconfig once to who knows the key on standard input")
    .addOption(dataDirOption())
    .action(does(async () => (await import('../commands/host/hosts.ts')).handOver));
}

function addCreateCommand(host: Command): void {
  const create = host
    .command('create <name...>')
    .description('make hosts that install Muster and join this cluster, or found a new one; can be run again')
    .addOption(
      new Option('--from <source>', 'where they come from').choices(['vm', 'maas']).makeOptionMandatory(),
    )
    .option(
      '--new-cluster <kubeconfig>',
      'the first one founds a cluster, whose kubeconfig is written to this file',
    )
    .option('--repository <url>', 'install Muster from this apt repository')
    .option('--repository-key <file>', 'its public key')
    .addOption(listOption('--package <url>', 'install this .deb; the URL may end with #sha256=HEX'))
    .option('--bundle <url>', 'install from this offline bundle; the same holds for its URL')
    .option('--preinstalled', 'the image has Muster already')
    .addOption(listOption('--install <package>', 'install this too, such as muster-cloud'))
    .option('--image <image>', 'vm: one with cloud-init; maas: the series, by default that of MAAS')
    .option('--cpus <count>', 'vm: 2 by default; maas: at least', readNumber(1, 4_096))
    .option('--memory <size>', 'vm: 4GiB by default; maas: at least', readSize)
    .option('--timeout <seconds>', 'how long to wait for them', readNumber(1, 86_400), 3_600)
    .option('--keep-failed', 'leave a host that fails as it is, to look at it');
  addPlaceOptions(create)
    .option('-n, --namespace <namespace>', 'vm: where the machines are')
    .option('--root-size <size>', 'vm: 20GiB by default', readSize)
    .option('--disks <count>', 'vm: empty disks besides; 2 by default', readNumber(0, 16))
    .option('--disk-size <size>', 'vm: of each; 20GiB by default', readSize)
    .option('--storage <pool>', 'vm: for all disks; "local" by default')
    .option('--network <network>', 'vm: "musterbr0" by default')
    .addOption(listOption('--profile <profile>', 'vm: in place of "default"'))
    .option('--target <member>', 'vm: the member, or @group, that runs them')
    .addOption(listOption('--tag <tag>', 'maas: only machines with this tag'))
    .option('--zone <zone>', 'maas: only machines in this zone')
    .option('--pool <pool>', 'maas: only machines of this resource pool')
    .action(does(async () => (await import('../commands/host/host-create.ts')).createHosts));
}

function addPlaceOptions(command: Command): Command {
  return command
    .option('--on <kubeconfig>', 'vm: the cluster that runs the machines; by default the present one')
    .option('--on-context <context>', 'vm: the same by a context')
    .option('--maas-url <url>', 'maas: the server; by default the one that the present cluster knows')
    .option('--maas-key-file <file>', 'maas: a file with its API key');
}

function readNumber(least: number, most: number): (text: string) => number {
  return (text) => {
    if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
    throw new InvalidArgumentError(`write a number from ${least} to ${most}`);
  };
}

function readSize(text: string): string {
  if (/^[1-9]\d{0,6}[MGT]iB$/.test(text)) return text;
  throw new InvalidArgumentError('write a size in MiB, GiB or TiB, such as 20GiB');
}
