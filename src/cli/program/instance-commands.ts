import { Option, type Command } from 'commander';
import { columnsHelp } from '../instances/instance-columns.ts';
import {
  formatOption,
  namespaceOption,
  outputOption,
  does,
  doesInCluster,
  listOption,
  longestMs,
  noWaitOption,
} from './flags.ts';
import { instanceCommandMs } from '../instances/wait-for-instance.ts';

const filtersHelp = `
A word KEY=VALUE is a filter, and all of them have to hold: status, type, location, image, profile, ipv4 and ipv6 (an address or
a subnet), or a setting such as user.team, also from a profile. Of values separated by commas, one is enough.`;

const launchHelp = `
What follows -- is handed to the entry point of an application, in place of the command of its image.`;

/** The everyday commands of `lxc`, on the objects that kubectl shows as well. */
export function addInstanceCommands(program: Command): void {
  addListCommand(program);
  addLaunchCommand(program);
  program
    .command('compose <file>')
    .description('print a Compose file as YAML for "kubectl apply", and name what has no counterpart')
    .option('-s, --storage <pool>', 'where its volumes are', 'local')
    .action(does(async () => (await import('../commands/compose.ts')).printCompose));
  program
    .command('info <instance>')
    .description('say how an instance is, and what it waits for')
    .addOption(outputOption())
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await import('../commands/instance/instance-info.ts')).printInstance));
  program
    .command('top [instance]')
    .description('list what running instances use, the busiest first; of one instance, its last hour')
    .addOption(namespaceOption())
    .option('-A, --all-namespaces', 'those of all namespaces')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await import('../commands/instance/top.ts')).printUsage));
  addStateCommands(program);
  addDeleteCommand(program);
}

function addListCommand(program: Command): void {
  program
    .command('list [instances...]')
    .alias('ls')
    .description('list the instances; with words, those whose names begin with one of them')
    .addOption(namespaceOption())
    .option('-A, --all-namespaces', 'those of all namespaces')
    .option('-l, --selector <labels>', 'those with such labels, as kubectl takes them')
    .addHelpText('after', filtersHelp)
    .option('-c, --columns <letters>', `which columns: ${columnsHelp}`)
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await import('../commands/instance/list.ts')).listInstances));
}

function addLaunchCommand(program: Command): void {
  program
    .command('launch <image> [name] [command...]')
    .description(
      'make an instance and wait until it runs; REMOTE:ALIAS is an image of a remote, such as images:debian/13 or docker:nginx',
    )
    .addOption(listOption('-c, --config <key=value>', 'a setting, such as limits.memory=512MiB'))
    .addOption(
      listOption('-d, --device <device>', 'a device, or changes of one of a profile: root,pool=fast'),
    )
    .addOption(
      listOption('-p, --profile <profile>', 'a profile, instead of "default"; PORT:PORT is --publish'),
    )
    .addOption(listOption('-e, --env <name=value>', 'a variable of its environment'))
    .addOption(listOption('--publish <ports>', 'a port of its member that leads to one of its own: 8080:80'))
    .addOption(listOption('-v, --volume <mount>', 'a volume, which is made if it is missing: data:/data'))
    .option('--rebuild-on-image-update', 'make its root disk anew whenever its image is updated')
    .option('--no-profiles', 'no profile at all')
    .option('-s, --storage <pool>', 'where its root disk is')
    .option('--network <network>', 'where its eth0 is')
    .option('--target <member>', 'where it goes; @GROUP is one of a group of members')
    .option('--placement-group <name>', 'the PlacementGroup that keeps it apart from others, or with them')
    .option('--no-start', 'only make it, as "lxc init" does')
    .option('--vm', 'a virtual machine')
    .option('--empty', 'a virtual machine without an image, to be installed from an ISO: give only its name')
    .addOption(namespaceOption())
    .addOption(noWaitOption())
    .addHelpText('after', launchHelp)
    .hook('preAction', (command) => {
      // commander keeps this list without declaring it, and no other one that tells where -- stood.
      const { rawArgs } = program as Command & { readonly rawArgs: readonly string[] };
      if (rawArgs.includes('--')) command.setOptionValue('args', rawArgs.slice(rawArgs.indexOf('--') + 1));
    })
    .action(
      doesInCluster(
        async () => (await import('../commands/instance/instance-launch.ts')).launchWithWords,
        longestMs, // the image may have to come first
      ),
    );
}

function addStateCommands(program: Command): void {
  const load = () => import('../commands/instance/instance-state.ts');
  program
    .command('start [instances...]')
    .description('start instances, and wait until they run')
    .option('--all', 'all of the namespace that are stopped or frozen')
    .option('-f, --force', 'boot a virtual machine from its disk if its saved memory no longer fits')
    .addOption(namespaceOption())
    .addOption(noWaitOption())
    .action(doesInCluster(async () => (await load()).startInstances, longestMs));
  program
    .command('stop [instances...]')
    .description('shut instances down, and wait until they have stopped')
    .option('--all', 'all of the namespace that run')
    .addOption(
      new Option('--stateful', 'keep the memory of virtual machines for their next start').conflicts('force'),
    )
    .addOption(namespaceOption())
    .option('-f, --force', 'kill them instead of waiting for their shutdown')
    .addOption(noWaitOption())
    .action(doesInCluster(async () => (await load()).stopInstances, longestMs));
  program
    .command('freeze <instances...>')
    .alias('pause')
    .description('have instances pause where they are; what they hold in memory stays')
    .addOption(namespaceOption())
    .addOption(noWaitOption())
    .action(doesInCluster(async () => (await load()).freezeInstances, instanceCommandMs));
  program
    .command('unfreeze <instances...>')
    .alias('resume')
    .description('have instances go on that were frozen')
    .addOption(namespaceOption())
    .addOption(noWaitOption())
    .action(doesInCluster(async () => (await load()).unfreezeInstances, instanceCommandMs));
  program
    .command('restart [instances...]')
    .description('stop instances and start them again')
    .option('--all', 'all of the namespace that run')
    .addOption(namespaceOption())
    .option('-f, --force', 'kill them instead of waiting for their shutdown')
    .addOption(noWaitOption())
    .action(doesInCluster(async () => (await load()).restartInstances, longestMs));
}

function addDeleteCommand(program: Command): void {
  program
    .command('delete <instances...>')
    .alias('rm')
    .description('delete instances with their disks, or snapshots: INSTANCE/SNAPSHOT')
    .option('-f, --force', 'also those that run')
    .addOption(namespaceOption())
    .addOption(noWaitOption())
    .action(
      doesInCluster(
        async () => (await import('../commands/instance/instance-state.ts')).deleteInstances,
        instanceCommandMs,
      ),
    );
}
