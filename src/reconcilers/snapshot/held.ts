import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { snapshotFinalizer } from '../../api/names.ts';
import { findSource, snapshotSources } from '../../api/storage/snapshot-source.ts';
import { addFinalizer, isDeleting, removeFinalizer } from '../finalizers.ts';
import { settled, type Step } from '../step.ts';

export interface OwnerAndFinalizerDeps {
  /** Looks up the instance or volume in the snapshot's namespace. */
  readonly getSource: (of: SnapshotOf) => KubernetesObject | undefined;
  readonly hasMember: (name: string) => boolean;
}

/** Makes the snapshot's source its owner, by UID, and keeps a finalizer until the member has removed the snapshot. */
export const ownerAndFinalizerStep: Step<Snapshot, OwnerAndFinalizerDeps> = {
  run(draft, { getSource, hasMember }) {
    const { metadata, spec, status } = draft;
    const source = getSource(spec.of);
    if (isDeleting(metadata)) {
      const member = status?.member;
      // The snapshot of a renamed instance needs its finalizer early: it has data on disk before its status names a member.
      const isFollowing =
        spec.renamedFrom !== undefined &&
        source !== undefined &&
        source.metadata.uid === findSource(draft)?.uid;
      if (member === undefined ? !isFollowing : !hasMember(member))
        removeFinalizer(metadata, snapshotFinalizer);
      return settled;
    }
    if (findSource(draft) === undefined && source?.metadata.uid !== undefined) {
      const { apiVersion, kind } = snapshotSources[spec.of.kind];
      const { name, uid } = source.metadata;
      metadata.ownerReferences = [...(metadata.ownerReferences ?? []), { apiVersion, kind, name, uid }];
    }
    addFinalizer(metadata, snapshotFinalizer);
    return settled;
  },
};
