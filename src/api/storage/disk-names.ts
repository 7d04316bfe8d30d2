import { sha256Hex } from '../../base/sha256-hex.ts';
import type { KubernetesObject } from '../meta.ts';

/**
 * Includes a hash of the UID, so that the volume of an earlier instance with the same name is never mistaken for this one's.
 */
export function volumeName(hostName: string, uid: string): string {
  return `${hostName}_${sha256Hex(uid).slice(0, 12)}`;
}

/** The name that the disk of an instance or volume has in its pool. */
export function nameDiskOf({
  kind,
  metadata: { namespace = 'default', name, uid = '' },
}: KubernetesObject): string {
  return volumeName(`${kind === 'Instance' ? '' : 'volume_'}${namespace}_${name}`, uid);
}
