import { hostSettingConditions } from './cluster/settings-applied.ts';
import type { Condition } from './meta.ts';

/**
 * The conditions that describe a host or a past event, and that no change of their object's spec alters. Their writers do not
 * look again at each change, or may be offline. The writer of any other condition has to report on each generation.
 */
const independentTypes: ReadonlySet<string> = new Set([
  // Member
  'ACMECertificateShown',
  'APICertificateValid',
  'AuthorityTrusted',
  'CertificateValid',
  'ClockTrusted',
  'DiskPressure',
  'InstancesBounded',
  'ManifestProblems',
  'NeedsReboot',
  'Renamed',
  'Simulated',
  'Strays',
  'VirtualAddress',
  ...Object.values(hostSettingConditions),
  // BackupSchedule
  'Restorable',
  // BackupRestore, Operation
  'Complete',
  'Failed',
  // Image
  'UpToDate',
  // Instance, StorageVolume
  'SnapshotsTaken',
  // Snapshot
  'VolumesRequested',
]);

export function isIndependentOfSpec({ type, status }: Pick<Condition, 'status' | 'type'>): boolean {
  // A change of the spec retries a failed import, and does not repeat one that has succeeded.
  return independentTypes.has(type) || (type === 'Imported' && status === 'True');
}

/**
 * Returns the conditions as they are stored together with a change of the spec. `Ready` becomes Unknown, because many
 * clients wait for it without checking its generation. Those that do not depend on the spec stay current.
 */
export function advanceConditions(
  conditions: readonly Condition[],
  generation: number,
): readonly Condition[] {
  return conditions.map((known) => {
    if (known.type === 'Ready')
      return {
        ...known,
        status: 'Unknown',
        reason: 'Changed',
        message: 'the change has not been reconciled yet',
      };
    const isCarried = known.observedGeneration !== undefined && isIndependentOfSpec(known);
    return isCarried ? { ...known, observedGeneration: generation } : known;
  });
}
