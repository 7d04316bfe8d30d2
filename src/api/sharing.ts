// A namespace can share the Images and Profiles of the namespace `default`. A controller then keeps a copy of each in it.
import type { Image } from './generated/image.ts';
import type { Profile } from './generated/profile.ts';
import { musterGroup, type KubernetesObject } from './meta.ts';
import { defaultNamespace } from './names.ts';
import { exportedAnnotation } from './storage/snapshot-content.ts';

export const sharedKinds = ['images', 'profiles'] as const;
export type SharedKind = (typeof sharedKinds)[number];

type Marked = Pick<KubernetesObject, 'metadata'>;

/** An annotation on a shared copy, with the name of its original. */
export const copyOfAnnotation = `${musterGroup}/copy-of`;

export function sharingAnnotation(kind: SharedKind): string {
  return kind === 'images' ? `${musterGroup}/shares-images` : `${musterGroup}/shares-profiles`;
}

export function isSharing(namespace: Marked | undefined, kind: SharedKind): boolean {
  const { annotations, name } = namespace?.metadata ?? {};
  return name !== defaultNamespace && annotations?.[sharingAnnotation(kind)] === 'true';
}

export function originalOfSharedCopy({ metadata }: Marked): string | undefined {
  return metadata.annotations?.[copyOfAnnotation];
}

/** Leaves out deleted objects, Images without content, and the temporary Images of imports, which hold instances' disks. */
export function isShareable(object: Image | Profile): boolean {
  const { annotations, deletionTimestamp } = object.metadata;
  if (deletionTimestamp !== undefined) return false;
  return (
    !isImage(object) ||
    (object.status?.digest !== undefined && annotations?.[exportedAnnotation] === undefined)
  );
}

export function isImage(object: Image | Profile): object is Image {
  return 'source' in object.spec;
}
