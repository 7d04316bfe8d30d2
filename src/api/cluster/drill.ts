/** A label on the Namespaces and BackupRestores of a backup drill: its schedule. */
export const drillLabel = 'muster.dev/drill';

/** The condition of a BackupSchedule that holds the result of its last drill. */
export const restorableCondition = 'Restorable';

/** Returns the name of a backup drill's temporary Namespace. `id` has twelve hexadecimal digits. */
export function nameDrillNamespace(id: string): string {
  return `muster-drill-${id}`;
}

export function isDrillNamespace(name = ''): boolean {
  return /^muster-drill-[0-9a-f]{12}$/.test(name);
}
