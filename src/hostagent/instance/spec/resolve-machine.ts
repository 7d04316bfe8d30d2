import type { Image } from '../../../api/generated/image.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { deviceId } from '../../../api/instance/device-names.ts';
import type { ExpandedInstance } from '../../../api/instance/expand-instance.ts';
import { isWindowsOs } from '../../../api/instance/machines.ts';
import type { MachineSpec } from '../driver.ts';

export function resolveMachine(
  { metadata, spec }: Instance,
  { boot, devices, resources, security }: ExpandedInstance,
  image: Image | undefined,
): MachineSpec {
  const disks = [...devices].map(([name, { disk: { path, bootPriority = 0 } = {} }]) => ({
    name,
    path,
    bootPriority,
  }));
  const bootOrder = [
    ...disks.filter(({ path }) => path === '/'),
    ...disks.filter(({ path, bootPriority }) => path === undefined && bootPriority > 0),
  ]
    .toSorted((a, b) => b.bootPriority - a.bootPriority)
    .map(({ name, path }) => (path === '/' ? 'root' : deviceId(metadata.uid ?? '', name)));
  const { hardwareVersion: version = 1, guestOS } = spec;
  // A VM of hardware version 1 ignores its image's OS: it may have been created from a Windows image before
  // that affected the hardware.
  const isWindows =
    guestOS === undefined
      ? version > 1 && isWindowsOs(image?.status?.properties?.['os'])
      : guestOS === 'Windows';
  return {
    ...(version > 1 ? { version } : {}),
    hasSecureBoot: security.secureBoot ?? false,
    ...(boot.firmware === 'BIOS' ? { hasBios: true } : {}),
    ...(isWindows ? { isWindows } : {}),
    ...(resources.hugePages === true ? { hasHugePages: true } : {}),
    ...(bootOrder.length > 1 ? { bootOrder } : {}),
    ...(spec.image === undefined ? { beginsEmpty: true } : {}),
  };
}
