import { writeFile } from 'node:fs/promises';
import { isNamespacedSysctl } from '../../../../api/instance/sysctl.ts';
import { isThere } from '../../../../base/is-there.ts';
import { systemCodeOf } from '../../../../base/system-code-of.ts';
import type { CommandRunner } from '../../../exec/command.ts';
import { HostError } from '../../../exec/host-error.ts';
import type { KernelSpec } from '../../driver.ts';

/** Loads a container's kernel modules, and then sets its host-wide sysctls. Neither is undone when it stops. */
export async function prepareHost(
  commands: CommandRunner,
  { kernelModules = [], sysctl = {} }: KernelSpec,
  signal: AbortSignal,
): Promise<void> {
  for (const name of kernelModules) await loadRequestedModule(commands, name, signal);
  for (const [name, value] of Object.entries(sysctl)) {
    if (!isNamespacedSysctl(name)) await writeSysctl(name, value);
  }
}

async function loadRequestedModule(
  commands: CommandRunner,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  if (await isThere(`/sys/module/${name.replaceAll('-', '_')}`)) return;
  await commands
    .run({ program: 'modprobe', args: ['--use-blacklist', '--', name] }, signal)
    .catch((cause: unknown) => {
      signal.throwIfAborted();
      throw new HostError('NotSupported', `loading the kernel module ${name} of linux.kernel_modules`, {
        cause,
      });
    });
}

async function writeSysctl(name: string, value: string): Promise<void> {
  await writeFile(`/proc/sys/${name.replaceAll('.', '/')}`, value, { flag: 'r+' }).catch((error: unknown) => {
    const reason =
      systemCodeOf(error) === 'ENOENT' ? 'the kernel has no such parameter' : 'the kernel refuses the value';
    throw new HostError('NotSupported', `setting the host's sysctl ${name}: ${reason}`);
  });
}
