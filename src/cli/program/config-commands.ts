import type { Command } from 'commander';
import { instanceKeys } from '../lxd/key-tables.ts';
import { addDeviceCommands } from './device-commands.ts';
import { does, doesInCluster, longestMs, namespaceOption } from './flags.ts';

const keys = [...Object.keys(instanceKeys), 'environment.*', 'user.*'];
const help = `
Of an instance:
${keys.join(', ').replaceAll(/(.{1,100})(?: |$)/g, '  $1\n')}
Limits are changed while it runs; what has to wait for the next start is named.
In place of an instance, a setting of the cluster, as with "muster cluster set".`;

/** `muster config …`: what `lxc config` does for instances, and for the cluster where none is named. */
export function addConfigCommands(program: Command): void {
  const load = () => import('../commands/instance/instance-config.ts');
  const config = program
    .command('config')
    .description('settings of instances, by the keys that LXD has for them');
  config
    .command('show <instance>')
    .description('print what an instance says itself, beside its profiles')
    .option('-e, --expanded', 'with what its profiles add')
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
    .description('leave a setting to the profiles again')
    .addOption(namespaceOption())
    .action(does(async () => (await load()).unsetConfig));
  config
    .command('edit <instance>')
    .description('edit its spec, or take one from standard input')
    .addOption(namespaceOption())
    .action(
      doesInCluster(async () => (await import('../commands/edit-settings.ts')).editInstance, longestMs),
    );
  addDeviceCommands(config, 'instance');
  addDeviceCommands(program, 'instance');
}
