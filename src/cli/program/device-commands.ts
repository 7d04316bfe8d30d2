import type { Command } from 'commander';
import type { InstanceOrProfileKind } from '../instance/shared/configured.ts';
import { addNamespacedCommand, lazyClusterAction, lazyInstanceOrProfileAction } from './flags.ts';

const examples = `
  muster config device add web films disk source=/srv/films path=/films readonly=true
  muster config device add web scratch disk source=tmpfs: path=/scratch size=1GiB
  muster config device add web modem unix-char source=/dev/ttyUSB0
  muster config device add web http proxy listen=tcp:0.0.0.0:80 connect=tcp:0.0.0.0:80
Host resources need a grant in spec.hostAccess of the Cluster.`;

/** `muster config device …` and `muster profile device …`: devices that can be added and removed while instances run. */
export function addDeviceCommands(parent: Command, kind: InstanceOrProfileKind): void {
  const load = () => import('../instance/devices.ts');
  const device = parent
    .command('device')
    .description(`manage the devices of ${kind}s; they are added and removed without a restart`);
  addNamespacedCommand(device, `add <${kind}> <device> <type> [settings...]`, 'add a device')
    .addHelpText('after', examples)
    .action(lazyInstanceOrProfileAction(kind, async () => (await load()).addDevice));
  addNamespacedCommand(
    device,
    `set <${kind}> <device> <settings...>`,
    'change settings of a device: key=value',
  ).action(lazyInstanceOrProfileAction(kind, async () => (await load()).changeDevice));
  addNamespacedCommand(device, `unset <${kind}> <device> <key>`, 'unset a setting of a device').action(
    lazyInstanceOrProfileAction(kind, async () => (await load()).unsetDeviceKey),
  );
  addNamespacedCommand(device, `remove <${kind}> <device>`, 'remove a device').action(
    lazyInstanceOrProfileAction(kind, async () => (await load()).removeDevice),
  );
  addNamespacedCommand(device, `show <${kind}>`, `print the ${kind}'s own devices`)
    .alias('list')
    .action(lazyInstanceOrProfileAction(kind, async () => (await load()).printDevices));
  if (kind === 'profile') return;
  addNamespacedCommand(
    device,
    'override <instance> <device> [settings...]',
    "change a profile's device for one instance: muster device override web root size=10GiB",
  ).action(lazyClusterAction(async () => (await load()).overrideDevice));
}
