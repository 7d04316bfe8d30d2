import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import { findSource, describeSnapshotSource } from '../../api/storage/snapshot-source.ts';
import type { Draft } from '../draft.ts';
import { blocked, settled, type Step } from '../step.ts';
import { placedOn } from '../storagevolume/moving.ts';

export interface PlacementDeps {
  /** Looks up the instance or volume in the snapshot's namespace. */
  readonly getSource: (of: SnapshotOf) =>
    | {
        readonly metadata: { readonly uid?: string | undefined };
        readonly status?: { readonly member?: string | undefined } | undefined;
      }
    | undefined;
}

const heldRecheckMs = 100;

/** Reassigns a snapshot to the member to which its source has moved, even if the snapshot is being deleted. */
export const followMovedSourceStep: Step<Draft<Snapshot>, PlacementDeps> = {
  run(draft, { getSource }) {
    const { spec, status } = draft;
    const source = getSource(spec.of);
    const hasData = status.member !== undefined || spec.renamedFrom !== undefined;
    if (hasData && source?.metadata.uid === findSource(draft)?.uid)
      status.member = source?.status?.member ?? status.member;
    return settled;
  },
};

/** Places a snapshot on the member that has its source disk. */
export const snapshotPlacementStep: Step<Draft<Snapshot>, PlacementDeps> = {
  condition: 'Placed',
  run(draft, { getSource }) {
    const { spec, status } = draft;
    if (status.member !== undefined) return placedOn(status.member);
    const { of } = spec;
    const source = getSource(of);
    if (source === undefined) {
      const reason = of.kind === 'Instance' ? 'InstanceNotFound' : 'VolumeNotFound';
      return blocked(reason, `${describeSnapshotSource(of)} does not exist`, true);
    }
    // Wait for the owner reference, so that the host learns when the snapshot has to be removed.
    if (findSource(draft) === undefined) {
      const message = 'waiting for its owner reference';
      return { kind: 'waiting', reason: 'NotHeldYet', message, recheckMs: heldRecheckMs };
    }
    const member = source.status?.member;
    if (member === undefined) return blocked('NoDisk', `${describeSnapshotSource(of)} has no disk yet`);
    status.member = member;
    return placedOn(member);
  },
};
