import type { Instance } from '../../api/generated/instance.ts';
import { defaultNamespace } from '../../api/names.ts';

/** Returns an instance's name on this host. Neither the namespace nor the name can contain an underscore. */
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

export { volumeName } from '../../api/storage/disk-names.ts';

/** A StorageVolume's counterpart of `instanceHostName`. It has three parts, so it cannot collide with an instance's name. */
export function storageVolumeName(namespace: string, name: string): string {
  return `volume_${namespace}_${name}`;
}

/** Returns the owning instance's name on this host. */
export function ownerOfVolume(name: string): string {
  return name.replace(/_[^_]*$/, '');
}

/** For the volume of an instance or of a StorageVolume, and for a standby copy of one, whose name has a second hash. */
export function namespaceOfVolume(name: string): string {
  const parts = name.split('_');
  return parts.at(parts.length > 4 ? -4 : -3) ?? '';
}
