import type { InstanceDeviceTpm } from '../../api/generated/instance.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { CommandRunner } from '../exec/command.ts';
import { loadModule } from '../exec/load-module.ts';
import type { DeviceDriver, ResolvedTpm } from './driver.ts';

export function resolveTpm(
  id: string,
  device: string,
  { path = '/dev/tpm0', resourceManagerPath = '/dev/tpmrm0' }: InstanceDeviceTpm = {},
): ResolvedTpm {
  // Derived from the device's name, so that a copy of the instance finds it. Hashed, because the name may contain slashes.
  const stateFile = `tpm-${sha256Hex(device).slice(0, 12)}`;
  return { type: 'tpm', spec: { type: 'tpm', id, stateFile, path, resourceManagerPath } };
}

/** The emulator lives as long as the instance, so the instance driver starts it and reports a missing kernel module. */
export function createTpmDriver(commands: CommandRunner): DeviceDriver<ResolvedTpm> {
  return {
    async attach({ spec: { type: kind, ...spec } }, signal) {
      await loadModule(commands, 'tpm_vtpm_proxy', signal);
      return [{ kind, ...spec }];
    },
  };
}
