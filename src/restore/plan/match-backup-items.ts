// Finds what the items of a backup stand for now. A rename or a restore changes an object's name or UID, but not its identity.
import type { BackupRestoreItem, BackupRestoreOf } from '../../api/generated/backup-restore.ts';
import { identityOf, matchRecordedIdentity } from '../../api/identity.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { BackupItem } from '../../backup/backup-index.ts';

/** Returns each item with the present name and UID of its object. Another namespace's object is never that, whatever it claims. */
export function addressItems(
  items: readonly BackupItem[],
  present: readonly KubernetesObject[],
): readonly BackupRestoreItem[] {
  const index = (idOf: (metadata: KubernetesObject['metadata']) => string | undefined) =>
    new Map(
      present.map(({ kind, metadata }) => [[kind, metadata.namespace, idOf(metadata)].join(), metadata]),
    );
  const byUid = index(({ uid }) => uid);
  const byIdentity = index(identityOf);
  return items.map((item) => {
    const { kind, namespace, digest, type } = item;
    const now =
      byUid.get([kind, namespace, item.uid].join()) ??
      byIdentity.get([kind, namespace, item.object ? identityOf(item.object.metadata) : item.uid].join());
    return { kind, namespace, name: now?.name ?? item.name, uid: now?.uid ?? item.uid, digest, type };
  });
}

/**
 * Returns the name that the requested object has in the backup, or undefined if that lacks it. `present` are the objects of its
 * kind and namespace. The item of another living object that had this name is only restored beside that, never over one.
 */
export function findNameInBackup(
  items: readonly BackupItem[],
  { kind, namespace, name = '' }: BackupRestoreOf,
  present: readonly KubernetesObject[],
  overwrites: boolean,
): string | undefined {
  const records = items
    .filter((one) => one.kind === kind && one.namespace === namespace)
    .map((one) => ({ name: one.name, identity: one.object && identityOf(one.object.metadata) }));
  const find = (relation: 'namesake' | 'own') =>
    records.find((one) => matchRecordedIdentity(one, name, present) === relation);
  const byName = overwrites ? undefined : records.find((one) => one.name === name);
  return (find('own') ?? find('namesake') ?? byName)?.name;
}
