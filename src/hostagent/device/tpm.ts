import type { InstanceDeviceTpm } from '../../api/generated/instance.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { ResolvedTpm, TpmAttachment, TpmSpec } from './driver.ts';

export function resolveTpm(
  id: string,
  device: string,
  { path = '/dev/tpm0', resourceManagerPath = '/dev/tpmrm0' }: InstanceDeviceTpm = {},
): ResolvedTpm {
  // By the device's name, which a copy of the instance shares. That name may hold anything, slashes too.
  const stateFile = `tpm-${sha256Hex(device).slice(0, 12)}`;
  return { type: 'tpm', spec: { type: 'tpm', id, stateFile, path, resourceManagerPath } };
}

/** The emulator lives as long as the instance does, so the instance's driver starts it. */
export function attachTpm({ type: kind, ...spec }: TpmSpec): TpmAttachment {
  return { kind, ...spec };
}
