import type { Command } from 'commander';
import { instanceKeys } from '../../lxd/key-tables.ts';
import { addDeviceCommands } from './device-commands.ts';
import {
  addNamespacedCommand,
  lazyAction,
  lazyClusterAction,
  maxTimeoutMs,
  namespaceOption,
} from './flags.ts';

const keys = [...Object.keys(instanceKeys), 'environment.*', 'user.*'];
const help = `
Instance keys:
${keys.join(', ').replaceAll(/(.{1,100})(?: |$)/g, '  $1\n')}
Limits apply while the instance runs; the command reports changes that wait for the next start.
A cluster key in place of the instance sets that key, like "muster cluster set".`;

/** `muster config …`: like `lxc config`, for an instance or, if none is named, the cluster. */
export function addConfigCommands(program: Command): void {
  const load = () => import('../instance/config.ts');
  const config = program.command('config').description("manage instance settings, with LXD's keys");
  config
    .command('show [instance]')
    .description("print an instance's own configuration, without its profiles; without a name, the cluster's")
    .option('-e, --expanded', 'include the configuration from its profiles')
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).printSpec));
  addNamespacedCommand(
    config,
    'get <instance> [key]',
    'print the settings, or one: muster config get web limits.memory',
  )
    .option('-e, --expanded', 'include the settings from its profiles')
    .addHelpText('after', help)
    .action(lazyClusterAction(async () => (await load()).printConfigKey));
  addNamespacedCommand(
    config,
    'set <instance> [settings...]',
    'change settings: muster config set web limits.memory=1GiB',
  )
    .addHelpText('after', help)
    .action(lazyAction(async () => (await load()).changeConfig));
  addNamespacedCommand(
    config,
    'unset <instance> [key]',
    'unset a setting, so that the profiles apply again',
  ).action(lazyAction(async () => (await load()).unsetConfig));
  addNamespacedCommand(
    config,
    'edit [instance]',
    'edit an instance, or the cluster, in an editor or from standard input',
  ).action(
    lazyClusterAction(
      async () => (await import('../shared/forms/edit-settings.ts')).editInstance,
      maxTimeoutMs,
    ),
  );
  addDeviceCommands(config, 'instance');
  addDeviceCommands(program, 'instance');
}
