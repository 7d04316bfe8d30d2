import type { OperationSpec } from '../generated/operation.ts';
import type { RestorePoint, RestorePointSpec } from '../generated/restore-point.ts';
import { identityOf, matchRecordedIdentity } from '../identity.ts';
import type { KubernetesObject } from '../meta.ts';

export type RestorePointItem = RestorePointSpec['items'][number];

/**
 * An annotation on a BackupSchedule: comma-separated UIDs of namespaces that may use the backups of an earlier
 * namespace with their name.
 */
export const inheritBackupsAnnotation = 'muster.dev/inherit-backups';

export function findPointItem(
  { spec }: RestorePoint,
  { kind, name }: OperationSpec['of'],
): RestorePointItem | undefined {
  return spec.items.find((one) => one.kind === kind && one.name === name);
}

/** Returns the item of the object that has this name now, whatever its name was. `present` are the objects of its kind. */
export function findItemByIdentity(
  { spec }: RestorePoint,
  { kind, name }: OperationSpec['of'],
  present: readonly KubernetesObject[],
  relation: 'namesake' | 'own',
): RestorePointItem | undefined {
  const existing = present.find(({ metadata }) => metadata.name === name);
  const identity = existing ? identityOf(existing.metadata) : '';
  return spec.items
    .filter((one) => one.kind === kind && (one.name === name || one.identity === identity))
    .find((one) => matchRecordedIdentity(one, name, present) === relation);
}

export function sortNewestFirst(points: readonly RestorePoint[]): RestorePoint[] {
  return points.toSorted((a, b) => Date.parse(b.spec.takenAt) - Date.parse(a.spec.takenAt));
}

export function sumPointBytes(items: readonly RestorePointItem[]): number {
  return items.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0);
}

/** Summarizes a restore point's contents, such as "2 instances, 1 volume, 1 missing". */
export function summarizeRestorePoint({ items, omittedItems = 0 }: RestorePointSpec): string {
  const saved = items.filter(({ missing }) => missing !== true);
  const count = (kind: RestorePointItem['kind'], word: string): readonly [number, string] => {
    const { length } = saved.filter((one) => one.kind === kind);
    return [length, length === 1 ? word : `${word}s`];
  };
  const counts = [
    ...[count('Instance', 'instance'), count('StorageVolume', 'volume')],
    ...[[items.length - saved.length, 'missing'] as const, [omittedItems, 'not listed'] as const],
  ];
  return counts.flatMap(([number, words]) => (number === 0 ? [] : [`${number} ${words}`])).join(', ');
}
