import { Option, type Command } from 'commander';
import { columnsHelp } from '../instance/shared/instance-columns.ts';
import {
  addNamespacedCommand,
  lazyAction,
  lazyClusterAction,
  formatOption,
  listOption,
  maxTimeoutMs,
  namespaceOption,
  noWaitOption,
  outputOption,
} from './flags.ts';
import { instanceCommandMs } from '../instance/shared/wait-for-instance.ts';
import { acceptStdinDocument } from './input-hooks.ts';
import { expandEphemeralFlag } from './lxc-words.ts';

const filtersHelp = `
KEY=VALUE is a filter, and all filters must match: name, status, type, location, image, profile, ipv4 and ipv6 (an address
or a subnet), or a setting such as user.team, also from a profile. Any one of several comma-separated values matches.
The value of a name or a setting can be a regular expression.`;

const launchHelp = `
Arguments after -- go to the entry point of an application container, in place of the image's command.`;

/** The everyday commands of `lxc`, on the objects that kubectl shows as well. */
export function addInstanceCommands(program: Command): void {
  addListCommand(program);
  addLaunchCommand(
    program,
    'launch',
    'create an instance and wait until it runs; REMOTE:ALIAS is a remote image, such as images:debian/13 or docker:nginx',
  ).option('--no-start', 'create it without starting it, like "lxc init"');
  addLaunchCommand(
    program,
    'create',
    'create an instance without starting it, like "lxc init"',
  ).setOptionValue('start', false);
  program
    .command('compose <file>')
    .description('convert a Compose file to YAML for "kubectl apply", and list what is not supported')
    .option('-s, --storage <pool>', 'the pool for its volumes', 'local')
    .option('-n, --namespace <namespace>', 'the namespace to write into its objects; default: none')
    .option(
      '--target <member>',
      'the member that has its mounted paths, or @GROUP for any member of a cluster group',
    )
    .action(lazyAction(async () => (await import('../compose/compose.ts')).printComposeAsManifests));
  program
    .command('info <instance>')
    .description("show an instance's state, and what it is waiting for")
    .addOption(outputOption())
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await import('../instance/info.ts')).printInstance));
  addNamespacedCommand(
    program,
    'top [instance]',
    'list the resource usage of running instances, busiest first; for one instance, its last hour',
  )
    .option('-A, --all-namespaces', 'include all namespaces')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(lazyClusterAction(async () => (await import('../instance/top.ts')).printUsage));
  addStateCommands(program);
  addDeleteCommand(program);
}

function addListCommand(program: Command): void {
  addNamespacedCommand(
    program,
    'list [instances...]',
    'list instances, optionally filtered by name prefix or regular expression',
  )
    .alias('ls')
    .option('-A, --all-namespaces', 'include all namespaces')
    .option('-l, --selector <labels>', 'label selector, as in kubectl')
    .addHelpText('after', filtersHelp)
    .option('-c, --columns <letters>', `columns to show: ${columnsHelp}`)
    .addOption(outputOption())
    .addOption(formatOption())
    .action(lazyClusterAction(async () => (await import('../instance/list.ts')).listInstances));
}

function addLaunchCommand(program: Command, name: string, description: string): Command {
  const launch = acceptStdinDocument('Instance', program.command(`${name} <image> [name] [command...]`))
    .description(description)
    .addOption(listOption('-c, --config <key=value>', 'a setting, such as limits.memory=512MiB'))
    .addOption(
      listOption('-d, --device <device>', "a device, or an override of a profile's device: root,pool=fast"),
    )
    .addOption(
      listOption(
        '-p, --profile <profile>',
        'a profile, instead of "default"; a value such as 8080:80 is treated as --publish',
      ),
    )
    .addOption(listOption('-e, --env <name=value>', 'an environment variable'))
    .addOption(listOption('--publish <ports>', 'publish a port on the member: 8080:80'))
    .addOption(listOption('-v, --volume <mount>', 'attach a volume, and create it if needed: data:/data'))
    .option('--rebuild-on-image-update', 'rebuild its root disk whenever its image is updated')
    .option('--no-profiles', 'use no profiles')
    .option('-s, --storage <pool>', 'the pool for its root disk')
    .option('--network <network>', 'the network for its eth0')
    .option('--target <member>', 'the target member, or @GROUP for any member of a cluster group')
    .option(
      '--placement-group <name>',
      'the PlacementGroup that spreads it apart from others, or keeps it with them',
    )
    .option('--ephemeral', 'delete it when it stops; also -e, unless NAME=VALUE follows')
    .option('--expires-in <duration>', 'delete it after this time, such as 30m, 8h or 7d')
    .option('--vm', 'create a virtual machine')
    .option(
      '--empty',
      'create a virtual machine without an image, to install from an ISO: give only its name',
    )
    .addOption(namespaceOption())
    .addOption(noWaitOption())
    .addHelpText('after', launchHelp)
    .hook('preAction', (command) => {
      // commander does not declare this list, but it is the only one that shows the position of --.
      const { rawArgs } = program as Command & { readonly rawArgs: readonly string[] };
      if (rawArgs.includes('--')) command.setOptionValue('args', rawArgs.slice(rawArgs.indexOf('--') + 1));
    })
    .action(
      lazyClusterAction(
        async () => (await import('../instance/launch.ts')).launchFromArguments,
        maxTimeoutMs, // the image may have to be downloaded first
      ),
    );
  const parseOptions = launch.parseOptions.bind(launch);
  launch.parseOptions = (words) => parseOptions(expandEphemeralFlag(words));
  return launch;
}

function addStateCommands(program: Command): void {
  const load = () => import('../instance/state.ts');
  program
    .command('start [instances...]')
    .description('start instances, and wait until they run')
    .option('--all', 'all stopped or frozen instances in the namespace')
    .option(
      '-f, --force',
      'boot a virtual machine from its disk if its saved memory state is no longer usable',
    )
    .addOption(namespaceOption())
    .addOption(noWaitOption())
    .action(lazyClusterAction(async () => (await load()).startInstances, maxTimeoutMs));
  program
    .command('stop [instances...]')
    .description('shut instances down, and wait until they have stopped')
    .option('--all', 'all running instances in the namespace')
    .addOption(
      new Option('--stateful', 'save the memory state of virtual machines for their next start').conflicts(
        'force',
      ),
    )
    .addOption(namespaceOption())
    .option('-f, --force', 'kill them instead of waiting for their shutdown')
    .addOption(noWaitOption())
    .action(lazyClusterAction(async () => (await load()).stopInstances, maxTimeoutMs));
  addNamespacedCommand(program, 'freeze <instances...>', 'pause instances, keeping their memory')
    .alias('pause')
    .addOption(noWaitOption())
    .action(lazyClusterAction(async () => (await load()).freezeInstances, instanceCommandMs));
  addNamespacedCommand(program, 'unfreeze <instances...>', 'resume frozen instances')
    .alias('resume')
    .addOption(noWaitOption())
    .action(lazyClusterAction(async () => (await load()).unfreezeInstances, instanceCommandMs));
  program
    .command('restart [instances...]')
    .description('restart instances')
    .option('--all', 'all running instances in the namespace')
    .addOption(namespaceOption())
    .option('-f, --force', 'kill them instead of waiting for their shutdown')
    .addOption(noWaitOption())
    .action(lazyClusterAction(async () => (await load()).restartInstances, maxTimeoutMs));
}

function addDeleteCommand(program: Command): void {
  program
    .command('delete <instances...>')
    .alias('rm')
    .description('delete instances with their disks, or snapshots: INSTANCE/SNAPSHOT')
    .option('-f, --force', 'also delete running instances')
    .option('--purge', 'erase their disks at once, instead of keeping them in the trash')
    .addOption(namespaceOption())
    .addOption(noWaitOption())
    .action(
      lazyClusterAction(
        async () => (await import('../instance/state.ts')).deleteInstances,
        instanceCommandMs,
      ),
    );
}
