// The trash keeps a disk until it expires. So an erasure is refused whose disk it would drop sooner, unless the user purges it.
import { isDrillNamespace } from '../../api/cluster/drill.ts';
import type { Operation } from '../../api/generated/operation.ts';
import { clusters, instanceSets, operations, trashItems } from '../../api/generated/resources.ts';
import { findOwningSet } from '../../api/instance/instance-set.ts';
import { hasDisposableDisks } from '../../api/instance/set-marks.ts';
import { musterGroup } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import { isDiskMissing } from '../../api/storage/describe-unusable-disk.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import { readRetentionHours } from '../../api/storage/trash.ts';
import type { User } from '../authn/user.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { identifyRole } from '../declared/identify-writer.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule, WriteDeps } from './admission-rule.ts';
import { findPool, findPoolMemberStatus, isVolume, type Disk } from './disk-places.ts';
import { viewStore, type StoreView } from './store-view.ts';

/** Returns why the trash could not keep the disk. */
export function findTrashShortage(view: StoreView, disk: Disk): string | undefined {
  const pool = findPool(view, disk) ?? '';
  const isShort = findPoolMemberStatus(view, pool, disk.status?.member)?.shortOfSpace === true;
  if (!isShort || isDiskMissing(disk) || isDisposable(view, disk)) return undefined;
  if (readRetentionHours(view.get(clusters, { name: clusterName })) === 0) return undefined;
  return `pool ${pool} is short of space, so the trash cannot keep the disk of ${disk.metadata.name}; free space, or erase it for good with muster and --purge`;
}

/** Skipping the trash takes the permission to empty it. */
export function requirePurgePermission({ authorizer }: WriteDeps, user: User, namespace: string): void {
  requirePermission(authorizer, user, {
    verb: 'delete',
    group: musterGroup,
    resource: trashItems.plural,
    namespace,
  });
}

/** A restore or a rebuild erases a disk too. Those that Muster requests itself are steps of one that was admitted. */
export const admitDiskReplacement: AdmissionRule = ({ kind, object, place, stored, user }, deps) => {
  if (kind.prefix !== prefixOf(operations) || stored !== undefined || object === undefined) return undefined;
  const { action, of, purge } = (object as unknown as Operation).spec; // validated before admission
  if (!['Rebuild', 'Restore'].includes(action) || identifyRole({ user }) !== 'user') return undefined;
  const view = viewStore(deps.store);
  const disk = view.get<Disk>(snapshotSources[of.kind], { ...place, name: of.name });
  const shortage = disk && findTrashShortage(view, disk);
  if (purge === true) requirePurgePermission(deps, user, place.namespace ?? '');
  else if (shortage !== undefined) throw forbiddenWrite(kind, place.name, shortage);
  return undefined;
};

function isDisposable(view: StoreView, disk: Disk): boolean {
  if (isDrillNamespace(disk.metadata.namespace)) return true;
  if (isVolume(disk)) return disk.status?.path === undefined;
  const { metadata, spec, status } = disk;
  const set = view.get(instanceSets, { ...metadata, name: findOwningSet(disk)?.name ?? '' });
  const hasNoDisk = status?.imageDigest === undefined || status.renamedTo !== undefined;
  return hasNoDisk || spec.ephemeral === true || (set !== undefined && hasDisposableDisks(set.spec));
}
