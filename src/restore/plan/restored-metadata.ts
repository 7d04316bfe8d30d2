import { markRules } from '../../api/generated/marks.ts';
import { identityOf, findByIdentity, buildIdentityAnnotation } from '../../api/identity.ts';
import type { KubernetesObject, ObjectMeta } from '../../api/meta.ts';
import { managedByLabel, managedByMuster } from '../../api/names.ts';
import type { RestorePlanFacts, InstanceOrVolume } from './restore-plan.ts';

/** The labels and annotations that a restored object keeps. It has no owner. */
export function selectRestoredMetadata(
  { labels = {}, annotations = {}, name: formerName }: ObjectMeta,
  name: string,
  namespace?: string,
): ObjectMeta {
  const isKept = (key: string): boolean => {
    const { restore = 'keep' } = markRules.get(key) ?? {};
    return restore === 'keep' || (restore === 'sameName' && name === formerName);
  };
  const carry = (entries: Record<string, string>): Record<string, string> =>
    Object.fromEntries(
      Object.entries(entries).filter(
        ([key, value]) =>
          isKept(key) &&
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
export function buildRestoredObject<T extends KubernetesObject>(object: T, namespace: string): T {
  const { kind, metadata } = object;
  const name = kind === 'Namespace' ? namespace : metadata.name;
  const carried = selectRestoredMetadata(
    metadata,
    name,
    metadata.namespace === undefined ? undefined : namespace,
  );
  return { ...object, metadata: carried, status: undefined };
}

/** An instance or volume that takes the place of its original also gets its identity. One that is overwritten keeps its own. */
export function buildRestoredDiskMetadata(
  { namespace, present }: RestorePlanFacts,
  { kind, metadata }: InstanceOrVolume,
  name: string,
): ObjectMeta {
  const carried = selectRestoredMetadata(metadata, name, namespace);
  const others = present.filter((one) => one.kind === kind);
  const isSuccessor =
    name === metadata.name &&
    namespace === metadata.namespace &&
    !findByIdentity(others, identityOf(metadata));
  const former =
    others.find((one) => one.metadata.name === name)?.metadata ?? (isSuccessor ? metadata : undefined);
  return {
    ...carried,
    annotations: { ...carried.annotations, ...(former && buildIdentityAnnotation(name, former)) },
  };
}
