import { readFile } from 'node:fs/promises';
import type { Instance } from '../../api/generated/instance.ts';
import { secureBootTemplate } from '../../api/instance/machines.ts';
import { good, warning, type Finding } from './finding.ts';

/** The CAs with which Microsoft signs new Linux and Windows boot loaders. */
const currentAuthorities = ['Microsoft UEFI CA 2023', 'Windows UEFI CA 2023'];

/** Undefined on a host without the package ovmf. */
export function readSecureBootTemplate(): Promise<Buffer | undefined> {
  return readFile(secureBootTemplate).catch(() => undefined);
}

/** Warns only once a VM asks for Secure Boot: Debian 12 and 13 have the old certificates, and a warning changes the exit code. */
export function evaluateSecureBoot(
  template: Buffer | undefined,
  instances: readonly Instance[],
): readonly Finding[] {
  if (template === undefined) return [];
  const subject = 'secure boot';
  // A certificate contains its subject name as plain text.
  if (currentAuthorities.every((name) => template.includes(name)))
    return [good(subject, "new VMs get Microsoft's certificates of 2023")];
  const message =
    "this host's ovmf lacks Microsoft's certificates of 2023, so a boot loader that is signed only with them is rejected";
  const isUsed = instances.some(
    ({ spec }) => spec.type === 'virtual-machine' && spec.security?.secureBoot === true,
  );
  const help = 'install a newer ovmf before such a VM first starts, or set security.secureboot=false for it';
  return [isUsed ? warning(subject, message, help) : good(subject, `optional: ${message}`)];
}
