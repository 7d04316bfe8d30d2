import { inheritBackupsAnnotation, type RestorePointItem } from '../../api/cluster/restore-point.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import { restorePoints } from '../../api/generated/resources.ts';
import type { RestorePoint } from '../../api/generated/restore-point.ts';
import { identityOf } from '../../api/identity.ts';
import { compareText } from '../../base/compare-text.ts';
import type { BackupIndex, BackupHeader } from '../backup-index.ts';

/** The UID of each namespace, by its name. */
export type NamespaceUids = ReadonlyMap<string, string>;

/** The maximum number of items in a RestorePoint. */
const maxItems = 4_000;

/** Returns the instances and volumes of each namespace. The reason why one is missing is left out: it can name the destination. */
export function groupItems({
  items,
  missing,
}: Pick<BackupIndex, 'items' | 'missing'>): Map<string, RestorePointItem[]> {
  const all = [
    ...items.map(({ kind, namespace, name, object, sizeBytes, capture }) => ({
      kind,
      namespace,
      name,
      sizeBytes,
      ...(object && { identity: identityOf(object.metadata) }),
      ...(capture && { capture }),
    })),
    ...missing.map(({ kind, namespace, name }) => ({ kind, namespace, name, missing: true })),
  ].toSorted((a, b) => compareText(a.kind, b.kind) || compareText(a.name, b.name));
  const groups = new Map<string, RestorePointItem[]>();
  for (const { namespace, kind, ...rest } of all) {
    if (kind === 'Image') continue;
    const group = groups.get(namespace) ?? [];
    group.push({ kind, ...rest });
    groups.set(namespace, group);
  }
  return groups;
}

/**
 * Returns a RestorePoint for each namespace in a backup. A namespace that was recreated since gets none, unless the schedule
 * lets it inherit the backup.
 */
export function buildRestorePoints(
  schedule: BackupSchedule,
  { id, startedAt }: Pick<BackupHeader, 'id' | 'startedAt'>,
  groups: ReadonlyMap<string, readonly RestorePointItem[]>,
  uids: { readonly atBackup: NamespaceUids; readonly current: NamespaceUids },
): readonly RestorePoint[] {
  const { name, uid = '' } = schedule.metadata;
  const ownerReferences = [{ apiVersion: schedule.apiVersion, kind: schedule.kind, name, uid }];
  const { apiVersion, kind } = restorePoints;
  return [...groups].flatMap(([namespace, items]) => {
    const namespaceUID = uids.current.get(namespace);
    const isSame = namespaceUID === uids.atBackup.get(namespace);
    if (namespaceUID === undefined || !(isSame || mayInherit(schedule, namespaceUID))) return [];
    const spec = {
      schedule: name,
      takenAt: startedAt,
      namespaceUID,
      items: items.slice(0, maxItems),
      ...(!isSame && { inherited: true }),
      ...(items.length > maxItems && { omittedItems: items.length - maxItems }),
    };
    return [{ apiVersion, kind, metadata: { namespace, name: id, ownerReferences }, spec }];
  });
}

/** Whether the schedule that created the point exists, and still grants it. */
export function isRestorePointGranted(
  schedule: BackupSchedule | undefined,
  { metadata, spec }: RestorePoint,
): boolean {
  if (schedule === undefined || metadata.ownerReferences?.[0]?.uid !== schedule.metadata.uid) return false;
  return spec.inherited !== true || mayInherit(schedule, spec.namespaceUID);
}

function mayInherit({ metadata }: BackupSchedule, namespaceUid: string): boolean {
  return (metadata.annotations?.[inheritBackupsAnnotation] ?? '').split(/[\s,]+/).includes(namespaceUid);
}
