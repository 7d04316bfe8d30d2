import type { RuntimeSpec } from '../../driver.ts';

/**
 * A container that may create device nodes must be able to open them, so rules of its cgroup limit it to its own devices.
 * Every other container has a root disk that opens no devices. So has one with a TPM, whose numbers no rule can know in advance.
 */
export function hasDeviceRules({ isPrivileged, intercepted = [], devices }: RuntimeSpec): boolean {
  if (isPrivileged === true) return true;
  return intercepted.includes('mknod') && devices.every(({ type }) => type !== 'tpm');
}
