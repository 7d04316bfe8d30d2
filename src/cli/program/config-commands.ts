import type { Command } from 'commander';
import { instanceKeys } from '../../lxd/key-tables.ts';
import { addDeviceCommands } from './device-commands.ts';
import { does, doesInCluster, longestMs, namespaceOption } from './flags.ts';

const keys = [...Object.keys(instanceKeys), 'environment.*', 'user.*'];
const help = `
Instance keys:
${keys.join(', ').replaceAll(/(.{1,100})(?: |$)/g, '  $1\n')}
Limits apply while the instance runs; the command reports changes that wait for the next start.
A cluster key in place of the instance sets that key, like "muster cluster set".`;

/** `muster config …`: what `lxc config` does for instances, and for the cluster where none is named. */
export function addConfigCommands(program: Command): void {
  const load = () => import('../commands/instance/instance-config.ts');
  const config = program.command('config').description("manage instance settings, with LXD's keys");
  config
    .command('show <instance>')
    .description("print an instance's own configuration, without its profiles")
    .option('-e, --expanded', 'include the configuration from its profiles')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).showConfig));
  config
    .command('get <instance> [key]')
    .description('print the settings, or one: muster config get web limits.memory')
    .addOption(namespaceOption())
    .addHelpText('after', help)
    .action(doesInCluster(async () => (await load()).printConfig));
  config
    .command('set <instance> [settings...]')
    .description('change settings: muster config set web limits.memory=1GiB')
    .addOption(namespaceOption())
    .addHelpText('after', help)
    .action(does(async () => (await load()).changeConfig));
  config
    .command('unset <instance> [key]')
    .description('unset a setting, so that the profiles apply again')
    .addOption(namespaceOption())
    .action(does(async () => (await load()).unsetConfig));
  config
    .command('edit <instance>')
    .description("edit an instance's spec, or read it from standard input")
    .addOption(namespaceOption())
    .action(
      doesInCluster(async () => (await import('../commands/edit-settings.ts')).editInstance, longestMs),
    );
  addDeviceCommands(config, 'instance');
  addDeviceCommands(program, 'instance');
}
