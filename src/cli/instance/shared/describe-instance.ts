import { findCondition, degradedCondition } from '../../../api/conditions.ts';
import { instanceProfiles, instanceType } from '../../../api/defaults.ts';
import { humanizeBytes } from '../../../api/formats/quantity.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { describeDiskAfterHealing } from '../../../api/healing/describe-disk-after-healing.ts';
import { snapshotsTakenCondition } from '../../../api/healing/missing-protection.ts';
import { findDisruptionClaim } from '../../../api/instance/claim.ts';
import type { ExpandedInstance } from '../../../api/instance/expand-instance.ts';
import { findDeferredChangeMessage, classifyProgress } from '../../../api/instance/instance-progress.ts';
import type { DiskSpace } from '../../../api/storage/disk-space.ts';
import { sanitizeLine } from '../../../base/sanitize-line.ts';
import { describeVolumes } from './attached-volumes.ts';

/** Shows the fields of `lxc info` in the same order, and what the instance is waiting for, if anything. */
export function describeInstance(instance: Instance, expanded: ExpandedInstance, space?: DiskSpace): string {
  const { metadata, spec, status } = instance;
  const progress = classifyProgress(instance);
  const claim = findDisruptionClaim(instance);
  const deadline = status?.claim?.deadline;
  const lines: readonly (readonly [string, string | undefined])[] = [
    ['Name', metadata.name],
    ['Namespace', metadata.namespace],
    ['State', status?.state ?? 'Pending'],
    ['Waiting', progress.kind === 'waiting' ? progress.message : undefined],
    ['Type', instanceType(spec)],
    ['Image', spec.image],
    ['Profiles', instanceProfiles(spec).join(', ') || 'none'],
    ['Member', status?.member],
    ['PID', status?.pid?.toString()],
    ['Created', metadata.creationTimestamp],
    ['Started', status?.startedAt],
    ['Expires', spec.expiresAt],
    ...(status?.addresses ?? []).map((one) => ['Address', `${one.address} (${one.interface})`] as const),
    ['ACLs', status?.acls?.join(', ')],
    ...Object.entries(expanded.resources).map(([name, value]) => ['Limit', `${name} ${value}`] as const),
    ['Disk', space && `${humanizeBytes(space.usedBytes)} of ${humanizeBytes(space.sizeBytes)} used`],
    ...describeVolumes(expanded).map((volume) => ['Volume', volume] as const),
    ['Operation', status?.operation?.name],
    ['Changed', findDeferredChangeMessage(instance)],
    ...describeHealing(instance),
    ['Description', spec.description],
    [
      'Claimed by',
      claim &&
        `${claim.holder} (${claim.action})${deadline === undefined ? '' : `, until ${deadline} at most`}`,
    ],
    ['Degraded', findCondition(status, degradedCondition)?.message],
  ];
  return lines
    .map(([title, value]) => (value === undefined ? '' : `${title}: ${sanitizeLine(value)}\n`))
    .join('');
}

function describeHealing({ status }: Instance): readonly (readonly [string, string | undefined])[] {
  const healable = findCondition(status, 'Healable');
  const healed = status?.healed;
  const fresh = findCondition(status, 'StandbyFresh');
  return [
    ['Standby', fresh?.message],
    ['Healable', healable && `${healable.status === 'True' ? 'yes' : 'no'}, ${healable.message}`],
    ['Snapshot schedule', findCondition(status, snapshotsTakenCondition)?.message],
    ['Healed', healed && `${healed.at}, ${describeDiskAfterHealing(healed)}`],
  ];
}
