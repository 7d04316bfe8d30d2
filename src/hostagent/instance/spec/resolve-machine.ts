import type { Instance } from '../../../api/generated/instance.ts';
import { deviceId } from '../../../api/instance/device-names.ts';
import type { ExpandedInstance } from '../../../api/instance/expand-instance.ts';
import type { MachineSpec } from '../driver.ts';

export function resolveMachine(
  { metadata, spec }: Instance,
  { devices, resources, security }: ExpandedInstance,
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
  return {
    hasSecureBoot: security.secureBoot ?? false,
    ...(resources.hugePages === true ? { hasHugePages: true } : {}),
    ...(bootOrder.length > 1 ? { bootOrder } : {}),
    ...(spec.image === undefined ? { beginsEmpty: true } : {}),
  };
}
