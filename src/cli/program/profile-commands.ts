import type { Command } from 'commander';
import { addDeviceCommands } from './device-commands.ts';
import {
  addNamespacedCommand,
  lazyClusterAction,
  lazyInstanceOrProfileAction,
  formatOption,
  maxTimeoutMs,
  outputOption,
} from './flags.ts';
import { acceptStdinDocument } from './input-hooks.ts';

const load = () => import('../profile/profiles.ts');

/** Adds the `muster profile` commands, which correspond to `lxc profile`. */
export function addProfileCommands(program: Command): void {
  const profile = program
    .command('profile')
    .description('manage profiles: settings and devices that instances share');
  const add = (usage: string, description: string): Command =>
    addNamespacedCommand(profile, usage, description);
  add('list', 'list the profiles')
    .alias('ls')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(lazyClusterAction(async () => (await load()).listProfiles));
  add('show <profile>', 'print a profile').action(
    lazyInstanceOrProfileAction('profile', async () => (await load()).showProfile),
  );
  acceptStdinDocument(
    'Profile',
    add('create <name> [settings...]', 'create a profile: muster profile create small limits.memory=256MiB'),
  ).action(lazyClusterAction(async () => (await load()).createProfile));
  add('copy <profile> <name>', 'copy a profile').action(
    lazyClusterAction(async () => (await load()).copyProfile),
  );
  add('rename <profile> <name>', 'rename a profile, and update the instances that use it').action(
    lazyClusterAction(async () => (await import('../profile/rename.ts')).renameProfile),
  );
  add('delete <profile>', 'delete an unused profile')
    .alias('rm')
    .action(lazyClusterAction(async () => (await load()).deleteProfile));
  add('edit <profile>', 'edit a profile in an editor, or from standard input').action(
    lazyClusterAction(
      async () => (await import('../shared/forms/edit-settings.ts')).editProfile,
      maxTimeoutMs,
    ),
  );
  add('get <profile> <key>', 'print a setting').action(
    lazyInstanceOrProfileAction('profile', async () => (await load()).printProfileKey),
  );
  add('set <profile> <settings...>', 'change settings, for all instances that use it').action(
    lazyInstanceOrProfileAction('profile', async () => (await load()).setProfileKeys),
  );
  add('unset <profile> <key>', 'unset a setting').action(
    lazyInstanceOrProfileAction('profile', async () => (await load()).unsetProfileKey),
  );
  add(
    'add <instance> <profile>',
    "add a profile to an instance; it overrides the instance's other profiles",
  ).action(lazyClusterAction(async () => (await load()).addProfile));
  add('remove <instance> <profile>', 'remove a profile from an instance').action(
    lazyClusterAction(async () => (await load()).removeProfile),
  );
  add('assign <instance> <profiles>', 'set all profiles of an instance, in order: default,small').action(
    lazyClusterAction(async () => (await load()).assignProfiles),
  );
  addDeviceCommands(profile, 'profile');
}
