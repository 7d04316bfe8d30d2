import type { Command } from 'commander';
import type { ConfiguredKind } from '../instances/configured.ts';
import { doesInCluster, doesWithConfigured, namespaceOption } from './flags.ts';

const examples = `
  muster config device add web films disk source=/srv/films path=/films readonly=true
  muster config device add web scratch disk source=tmpfs: path=/scratch size=1GiB
  muster config device add web modem unix-char source=/dev/ttyUSB0
  muster config device add web http proxy listen=tcp:0.0.0.0:80 connect=tcp:127.0.0.1:80
Host resources need a grant in spec.hostAccess of the Cluster.`;

/** `muster config device …` and `muster profile device …`: what instances get and lose while they run. */
export function addDeviceCommands(parent: Command, kind: ConfiguredKind): void {
  const load = () => import('../commands/instance/instance-devices.ts');
  const device = parent
    .command('device')
    .description(`manage the devices of ${kind}s; they are added and removed without a restart`);
  device
    .command(`add <${kind}> <device> <type> [settings...]`)
    .description('add a device')
    .addOption(namespaceOption())
    .addHelpText('after', examples)
    .action(doesWithConfigured(kind, async () => (await load()).addDevice));
  device
    .command(`set <${kind}> <device> <settings...>`)
    .description('change settings of a device: key=value')
    .addOption(namespaceOption())
    .action(doesWithConfigured(kind, async () => (await load()).changeDevice));
  device
    .command(`unset <${kind}> <device> <key>`)
    .description('unset a setting of a device')
    .addOption(namespaceOption())
    .action(doesWithConfigured(kind, async () => (await load()).unsetDeviceKey));
  device
    .command(`remove <${kind}> <device>`)
    .description('remove a device')
    .addOption(namespaceOption())
    .action(doesWithConfigured(kind, async () => (await load()).removeDevice));
  device
    .command(`show <${kind}>`)
    .alias('list')
    .description(`print the ${kind}'s own devices`)
    .addOption(namespaceOption())
    .action(doesWithConfigured(kind, async () => (await load()).printDevices));
  if (kind === 'profile') return;
  device
    .command('override <instance> <device> [settings...]')
    .description("change a profile's device for one instance: muster device override web root size=10GiB")
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).overrideDevice));
}
