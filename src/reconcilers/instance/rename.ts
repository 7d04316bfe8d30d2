import { isTrue } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { NetworkForward } from '../../api/generated/network-forward.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { isHeirOf } from '../../api/placement/is-heir-of.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import { blocked, settled, type Step } from '../step.ts';

export interface TakeOverDeps {
  /** Looks in the instance's namespace. */
  readonly getInstance: (name: string) => Instance | undefined;
}

const recheckMs = 1_000;
const mostNameLength = 253;

/** An instance that takes over the disk of another one goes where that disk is, whatever its placement says. */
export const takeOver: Step<Draft<Instance>, TakeOverDeps> = {
  run({ metadata, spec: { renamedFrom }, status }, { getInstance }) {
    if (renamedFrom === undefined || status.imageDigest !== undefined) return settled;
    const former = getInstance(renamedFrom);
    if (former === undefined || isDeleting(former.metadata) || renamedFrom === metadata.name) {
      const message = `there is no other instance "${renamedFrom}" to rename; remove spec.renamedFrom to create this instance from its image`;
      return blocked('InstanceNotFound', message, true);
    }
    const { member, renamedTo } = former.status ?? {};
    if (renamedTo === undefined || renamedTo.uid !== metadata.uid) {
      const message = `waiting until ${renamedFrom} has a disk and is neither moving nor being renamed; see its Events for other obstacles`;
      return { kind: 'waiting', reason: 'Renaming', message, recheckMs };
    }
    if (status.member !== member)
      Object.assign(status, { member, renamedFrom, epoch: (status.epoch ?? 0) + 1 });
    return settled;
  },
};

/** `promise` and `revoke` write `status.renamedTo`; `finish` passes the snapshots on and deletes the former instance. */
export type RenameStep = 'finish' | 'promise' | 'revoke';

export function planRename(former: Instance, heir: Instance | undefined): RenameStep | undefined {
  const { renamedTo, imageDigest, move } = former.status ?? {};
  if (isDeleting(former.metadata)) return undefined;
  if (heir === undefined) return renamedTo === undefined ? undefined : 'revoke';
  // Its member gives the disk back before it lets the heir go.
  if (isDeleting(heir.metadata)) return undefined;
  if (renamedTo === undefined) {
    // The former one runs on as long as the new one lacks something.
    const isDue =
      isHeirOf(heir, former) &&
      isTrue(heir.status, 'Resolved') &&
      imageDigest !== undefined &&
      move === undefined;
    return isDue ? 'promise' : undefined;
  }
  // Its spec may have stopped saying so by now.
  if (
    renamedTo.uid === heir.metadata.uid &&
    heir.status?.renamedFrom !== undefined &&
    heir.status.imageDigest !== undefined
  )
    return 'finish';
  return isHeirOf(heir, former) ? undefined : 'revoke';
}

/**
 * The object for a snapshot that has gone to the heir with the disk; undefined when it was never taken. `used` are the names
 * of those that the heir has: `web.a` and `a` cannot both become `shop.a`.
 */
export function renameSnapshot(
  { apiVersion, kind, metadata, spec, status }: Snapshot,
  heir: string,
  used: ReadonlySet<string> = new Set(),
): Snapshot | undefined {
  const { name, namespace = '', uid = '', labels, deletionTimestamp } = metadata;
  const takenAt = status?.takenAt ?? spec.renamedFrom?.takenAt;
  if (takenAt === undefined) return undefined;
  const prefix = `${spec.of.name}.`;
  const short = name.startsWith(prefix) ? name.slice(prefix.length) : name;
  const usual = `${heir}.${short}`;
  const free = used.has(usual) || usual.length > mostNameLength ? `${heir}.${uid}` : usual;
  return {
    apiVersion,
    kind,
    metadata: { namespace, name: free, ...(labels === undefined ? {} : { labels }) },
    spec: {
      of: { kind: 'Instance', name: heir },
      renamedFrom: spec.renamedFrom ?? { name, uid, takenAt },
      description: spec.description,
      // One that is being deleted has come along all the same, and only an object can have it removed.
      expiresAt: deletionTimestamp ?? spec.expiresAt,
    },
  };
}

/** Returns the forward with the new name in those targets that have the former one. */
export function renameTargets(forward: NetworkForward, former: string, heir: string): NetworkForward {
  const targets = forward.spec.targets.map((target) =>
    target.instance === former ? { ...target, instance: heir } : target,
  );
  return { ...forward, spec: { ...forward.spec, targets } };
}
