import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { DeviceSpec } from '../../../device/driver.ts';
import { readText } from '../../../exec/read-text.ts';
import type { DeviceHelperProcess } from '../../driver.ts';

/** Finds the processes that serve a VM's devices, each by the lock that it holds. See `native/muster-vm/helper.c`. */
export async function listVmHelperProcesses(
  home: string,
  devices: readonly DeviceSpec[],
): Promise<readonly DeviceHelperProcess[]> {
  const helpers: DeviceHelperProcess[] = [];
  for (const device of devices) {
    const isShared = device.type === 'directory' && device.isCutOff !== true;
    if (!isShared && device.type !== 'proxy') continue;
    const lock = await stat(join(home, `${device.id}.lock`), { bigint: true }).catch(() => undefined);
    if (lock === undefined) continue;
    const pid = Number(
      new RegExp(` (\\d+) \\w+:\\w+:${lock.ino} `).exec(await readText('/proc/locks'))?.[1] ?? 0,
    );
    if (!isShared) helpers.push({ pid, what: 'the rules of a proxy', device: device.id });
    // No new server can take over the guest's open files, so its loss is only reported.
    else if (pid !== 0 || !device.isOptional) helpers.push({ pid, what: `the virtiofsd of ${device.path}` });
  }
  return helpers;
}
