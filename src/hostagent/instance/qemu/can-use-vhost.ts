import { open } from 'node:fs/promises';
import { release } from 'node:os';
import type { RuntimeSpec } from '../driver.ts';
import type { Accelerator } from './cpu/cpu-model.ts';
import { isVersion1 } from './hardware/version.ts';

/** Whether the kernel can move this VM's packets instead of QEMU. Opening the device loads its module. */
export async function canUseVhost(spec: RuntimeSpec, accelerator: Accelerator | undefined): Promise<boolean> {
  if (accelerator !== 'kvm' || !vhostPreservesNicFeatures(spec, release())) return false;
  const device = await open('/dev/vhost-net', 'r+').catch(() => undefined);
  await device?.close();
  return device !== undefined;
}

/**
 * The NICs of a VM with hardware version 1 offer virtio queue reset. vhost-net lacks that before Linux 6.2, so the
 * VM's saved state would not load.
 */
export function vhostPreservesNicFeatures(spec: Pick<RuntimeSpec, 'machine'>, kernel: string): boolean {
  const [major = 0, minor = 0] = kernel.split('.').map((part) => parseInt(part, 10));
  return !isVersion1(spec) || major > 6 || (major === 6 && minor >= 2);
}
