import { cloudInitIdAnnotation } from '../../api/instance/adoption.ts';
import type { KubernetesObject, ObjectMeta } from '../../api/meta.ts';
import { managedByLabel, managedByMuster, spellingsAnnotation } from '../../api/names.ts';
import { exportedAnnotation } from '../../api/storage/snapshot-content.ts';

/**
 * The Muster labels and annotations that a restored object keeps, because they describe the object. Muster's other keys tie it
 * to a manager that would prune it, or to a past request.
 */
const keptKeys = new Set([
  cloudInitIdAnnotation,
  exportedAnnotation,
  spellingsAnnotation,
  'muster.dev/description',
]);

/** The labels and annotations that a restored object keeps. It has no owner. */
export function carryMetadata(
  { labels = {}, annotations = {} }: ObjectMeta,
  name: string,
  namespace?: string,
): ObjectMeta {
  const carry = (entries: Record<string, string>): Record<string, string> =>
    Object.fromEntries(
      Object.entries(entries).filter(
        ([key, value]) =>
          (keptKeys.has(key) || !key.startsWith('muster.dev/')) &&
          !(key === managedByLabel && value === managedByMuster) &&
          key !== 'kubernetes.io/metadata.name',
      ),
    );
  return {
    name,
    ...(namespace !== undefined && { namespace }),
    labels: carry(labels),
    annotations: carry(annotations),
  };
}

/** The object as it is created in `namespace`, without its status. */
export function carryObject<T extends KubernetesObject>(object: T, namespace: string): T {
  const { kind, metadata } = object;
  const name = kind === 'Namespace' ? namespace : metadata.name;
  const carried = carryMetadata(metadata, name, metadata.namespace === undefined ? undefined : namespace);
  return { ...object, metadata: carried, status: undefined };
}
