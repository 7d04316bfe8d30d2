import type { Instance } from '../../api/generated/instance.ts';
import { defaultNamespace } from '../../api/names.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';

/** An instance's name on this host. Neither part can hold an underscore. */
export function instanceHostName(namespace: string, name: string): string {
  return `${namespace}_${name}`;
}

export function hostNameOf({ metadata: { namespace = defaultNamespace, name } }: Instance): string {
  return instanceHostName(namespace, name);
}

export function parseInstanceHostName(
  hostName: string,
): { readonly namespace: string; readonly name: string } | undefined {
  const [namespace, name, ...rest] = hostName.split('_');
  if (namespace === undefined || name === undefined || rest.length > 0) return undefined;
  return { namespace, name };
}

/** Carries the uid: a volume of an earlier instance of the same name must never be taken for this one's. */
export function volumeName(hostName: string, instanceUid: string): string {
  return `${hostName}_${sha256Hex(instanceUid).slice(0, 12)}`;
}

/** In the place of an instance's name on this host, and never one: those have no more than two parts. */
export function storageVolumeName(namespace: string, name: string): string {
  return `volume_${namespace}_${name}`;
}

/** The instance's name on this host. */
export function ownerOfVolume(name: string): string {
  return name.replace(/_[^_]*$/, '');
}
