import { isTrue } from '../../api/conditions.ts';
import type { Instance, InstanceStatus } from '../../api/generated/instance.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { describeClaim, findDisruptionClaim } from '../../api/instance/claim.ts';
import { snapshotFinalizer } from '../../api/names.ts';
import { readEvacuationRecord } from '../../api/placement/evacuation.ts';
import { isRenamedFrom, isRenameSource } from '../../api/placement/is-renamed-from.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import { blocked, settled, type Step } from '../step.ts';

export interface RenameTargetDeps {
  /** Looks up an instance in the same namespace. */
  readonly getInstance: (name: string) => Instance | undefined;
}

const recheckMs = 1_000;
const maxNameLength = 253;

/** Places an instance that takes over another one's disk on the member with that disk, regardless of its placement. */
export const placeRenameTargetStep: Step<Draft<Instance>, RenameTargetDeps> = {
  run(draft, { getInstance }) {
    const { metadata, status } = draft;
    const { renamedFrom } = draft.spec;
    if (renamedFrom === undefined || status.imageDigest !== undefined) return settled;
    const former = getInstance(renamedFrom);
    if (former === undefined || isDeleting(former.metadata) || renamedFrom === metadata.name) {
      const message = `there is no other instance "${renamedFrom}" to rename; remove spec.renamedFrom to create this instance from its image`;
      return blocked('InstanceNotFound', message, true);
    }
    if (!isRenameSource(draft, former)) {
      const message = `the rename has failed: instance "${renamedFrom}" is not the one that had that name when the rename was requested; delete this instance, or remove spec.renamedFrom to create it from its image`;
      return blocked('InstanceNotFound', message, true);
    }
    const { member, renamedTo } = former.status ?? {};
    if (renamedTo === undefined || renamedTo.uid !== metadata.uid) {
      const claim = findDisruptionClaim(former);
      const message =
        claim === undefined
          ? `waiting until ${renamedFrom} has a disk and no pending move; see its Events for other obstacles`
          : `${renamedFrom}: ${describeClaim(claim)}`;
      return { kind: 'waiting', reason: 'Renaming', message, recheckMs };
    }
    if (status.member !== member) {
      const epoch = (status.epoch ?? 0) + 1;
      Object.assign(status, { member, renamedFrom, epoch }, inheritRecords(former, epoch));
    }
    return settled;
  },
};

/**
 * Returns the status fields that a renamed instance inherits: those about the instance itself, and not about its name
 * or its object.
 */
function inheritRecords(former: Instance, epoch: number): InstanceStatus {
  const { autostart, clusterGroup, evacuation, exit } = former.status ?? {};
  const { from = '', evictedFrom } = evacuation ?? {};
  const stay = evacuation && { from, evictedFrom, ...readEvacuationRecord(former), epoch };
  return { autostart, clusterGroup, evacuation: stay, exit };
}

/**
 * `promise` sets `status.renamedTo` and `revoke` clears it. `finish` passes the snapshots on, and deletes the former instance.
 */
export type RenameStep = 'finish' | 'promise' | 'revoke';

export function planRename(former: Instance, successor: Instance | undefined): RenameStep | undefined {
  const { renamedTo, imageDigest, move } = former.status ?? {};
  if (isDeleting(former.metadata)) return undefined;
  if (successor === undefined) return renamedTo === undefined ? undefined : 'revoke';
  // Do nothing while the new instance is being deleted: its member first returns the disk to the former instance.
  if (isDeleting(successor.metadata)) return undefined;
  if (renamedTo === undefined) {
    // Start the rename only once the new instance is `Resolved`. Until then, the former instance keeps running.
    const isDue =
      isRenamedFrom(successor, former) &&
      isTrue(successor.status, 'Resolved') &&
      imageDigest !== undefined &&
      move === undefined &&
      findDisruptionClaim(former) === undefined;
    return isDue ? 'promise' : undefined;
  }
  // Check the new instance's status, because its `spec.renamedFrom` may have been removed by now.
  if (
    renamedTo.uid === successor.metadata.uid &&
    successor.status?.renamedFrom !== undefined &&
    successor.status.imageDigest !== undefined
  )
    return 'finish';
  return isRenamedFrom(successor, former) ? undefined : 'revoke';
}

/**
 * Returns the new object for a snapshot that has moved to the renamed instance with the disk, or undefined if it was never
 * taken. `used` holds that instance's snapshot names: `web.a` and `a` cannot both become `shop.a`.
 */
export function renameSnapshot(
  { apiVersion, kind, metadata, spec, status }: Snapshot,
  { name: successor, uid: successorUid = '' }: Pick<Instance['metadata'], 'name' | 'uid'>,
  used: ReadonlySet<string> = new Set(),
): Snapshot | undefined {
  const { name, namespace = '', uid = '', labels, deletionTimestamp } = metadata;
  const takenAt = status?.takenAt ?? spec.renamedFrom?.takenAt;
  if (takenAt === undefined) return undefined;
  const prefix = `${spec.of.name}.`;
  const short = name.startsWith(prefix) ? name.slice(prefix.length) : name;
  const usual = `${successor}.${short}`;
  const free = used.has(usual) || usual.length > maxNameLength ? `${successor}.${uid}` : usual;
  return {
    apiVersion,
    kind,
    metadata: {
      namespace,
      name: free,
      ...(labels === undefined ? {} : { labels }),
      // The snapshot's data exists already, and must be removed even if the object is deleted before its first
      // reconcile.
      ownerReferences: [{ apiVersion, kind: 'Instance', name: successor, uid: successorUid }],
      finalizers: [snapshotFinalizer],
    },
    spec: {
      of: { kind: 'Instance', name: successor },
      renamedFrom: spec.renamedFrom ?? { name, uid, takenAt, sequence: status?.sequence },
      description: spec.description,
      settings: spec.settings,
      capture: status?.capture ?? spec.capture,
      // A snapshot that is being deleted has moved with the disk too, and needs an object, already expired, to be removed.
      expiresAt: deletionTimestamp ?? spec.expiresAt,
    },
  };
}
