import { type Command, InvalidArgumentError, Option } from 'commander';
import { addListCommand, lazyAction, lazyClusterAction, listOption, readNumber } from './flags.ts';
import { dataDirOption } from './joining-commands.ts';

export function addHostCommands(program: Command): void {
  const host = program.command('host').description('provision hosts for a cluster, as VMs or from MAAS');
  addCreateCommand(host);
  addListCommand(host, 'list the hosts that were provisioned for this cluster').action(
    lazyClusterAction(async () => (await import('../host/hosts.ts')).listHosts),
  );
  addPlaceOptions(host.command('delete <name...>'))
    .description("remove the hosts' members, and delete the VMs or release the MAAS machines")
    .option(
      '--new-cluster <kubeconfig>',
      'the kubeconfig given to "create" for a new cluster, even if it was never bootstrapped',
    )
    .option('--force', 'delete even if instances, volumes or the whole cluster are lost')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(lazyAction(async () => (await import('../host/delete.ts')).deleteHosts));
  host
    .command('connect-maas <url>')
    .description('add a MAAS server; the API key is prompted for, or read from standard input')
    .action(lazyAction(async () => (await import('../host/hosts.ts')).connectMaas));
  host
    .command('hand-over', { hidden: true })
    .description("serve this host's kubeconfig once, to a client with the key given on standard input")
    .addOption(dataDirOption())
    .action(lazyAction(async () => (await import('../host/hosts.ts')).serveAdminKubeconfig));
}

function addCreateCommand(host: Command): void {
  const create = host
    .command('create <name...>')
    .description(
      'create hosts that install Muster and join this cluster, or bootstrap a new one; can be run again',
    )
    .addOption(
      new Option('--from <source>', 'the source of the hosts').choices(['vm', 'maas']).makeOptionMandatory(),
    )
    .option(
      '--new-cluster <kubeconfig>',
      'bootstrap a new cluster on the first host, and write its kubeconfig to this file',
    )
    .option('--repository <url>', 'install Muster from this apt repository')
    .option('--repository-key <file>', "the repository's public key")
    .addOption(listOption('--package <url>', 'install this .deb; the URL may end with #sha256=HEX'))
    .option('--bundle <url>', 'install from this offline bundle; the URL may end with #sha256=HEX')
    .option('--preinstalled', 'Muster is already installed in the image')
    .addOption(listOption('--install <package>', 'also install this package, such as muster-cloud'))
    .option('--image <image>', 'vm: an image with cloud-init; maas: the series, by default that of MAAS')
    .option('--cpus <count>', 'vm: default 2; maas: the minimum', readNumber(1, 4_096))
    .option('--memory <size>', 'vm: default 4GiB; maas: the minimum', readSize)
    .option('--timeout <seconds>', 'how long to wait for the hosts', readNumber(1, 86_400), 3_600)
    .option('--keep-failed', 'keep a failed host for inspection');
  addPlaceOptions(create)
    .option('-n, --namespace <namespace>', 'vm: the namespace of the VMs')
    .option('--root-size <size>', 'vm: size of the root disk; default 20GiB', readSize)
    .option('--disks <count>', 'vm: number of additional empty disks; default 2', readNumber(0, 16))
    .option('--disk-size <size>', 'vm: size of each additional disk; default 20GiB', readSize)
    .option('--storage <pool>', 'vm: the pool for all disks; default "local"')
    .option('--network <network>', 'vm: the network; default "musterbr0"')
    .addOption(listOption('--profile <profile>', 'vm: the profile, instead of "default"'))
    .option('--target <member>', 'vm: the member, or @group, that runs them')
    .addOption(listOption('--tag <tag>', 'maas: only machines with this tag'))
    .option('--zone <zone>', 'maas: only machines in this zone')
    .option('--pool <pool>', 'maas: only machines in this resource pool')
    .action(lazyAction(async () => (await import('../host/create.ts')).createHosts));
}

function addPlaceOptions(command: Command): Command {
  return command
    .option(
      '--on <kubeconfig>',
      'vm: kubeconfig of the cluster that runs the VMs; default: the current cluster',
    )
    .option('--on-context <context>', 'vm: context of the cluster that runs the VMs')
    .option('--maas-url <url>', 'maas: the server; default: the one configured in the current cluster')
    .option('--maas-key-file <file>', 'maas: a file with its API key');
}

function readSize(text: string): string {
  if (/^[1-9]\d{0,6}[MGT]iB$/.test(text)) return text;
  throw new InvalidArgumentError('write a size in MiB, GiB or TiB, such as 20GiB');
}
