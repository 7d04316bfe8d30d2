import type { Saying } from '../../api/conditions.ts';
import type { EvacuationMode } from '../../api/evacuation.ts';
import type { Instance, InstanceDevice } from '../../api/generated/instance.ts';

export interface HealableFacts {
  readonly isHealingOn: boolean;
  /** With those of its profiles. */
  readonly devices: ReadonlyMap<string, InstanceDevice>;
  /** Its own, or that of a profile. */
  readonly evacuation: EvacuationMode;
  readonly hasImage: boolean;
  readonly hasSnapshots: boolean;
}

/** The condition `Healable`; undefined for an instance that does not ask for healing. */
export function judgeHealable(instance: Instance, facts: HealableFacts): Saying | undefined {
  if (instance.spec.healing !== 'recreate') return undefined;
  const [reason, message] = findObstacle(instance, facts) ?? [];
  if (reason !== undefined && message !== undefined) return { status: 'False', reason, message };
  return { status: 'True', reason: 'Recreatable', message: 'is made anew elsewhere when its member fails' };
}

function findObstacle(
  { spec, status }: Instance,
  { isHealingOn, devices, evacuation, hasImage, hasSnapshots }: HealableFacts,
): readonly [reason: string, message: string] | undefined {
  if (!isHealingOn) return ['HealingOff', 'healingThresholdSeconds of the Cluster is 0'];
  if (evacuation.endsWith('stop')) {
    return ['StaysOnMember', `its evacuation mode is ${evacuation}, which keeps it on its member`];
  }
  if (status?.renamedTo !== undefined) return ['Renaming', 'its disk is being given to another instance'];
  // Without a disk it would take that of whichever instance has the former name by then.
  if (spec.renamedFrom !== undefined)
    return ['Renaming', 'remove spec.renamedFrom, once it is renamed, to have it healed'];
  if (spec.from !== undefined) return ['NoImage', 'it began as a copy, so no image can make it anew'];
  if (spec.image === undefined) return ['NoImage', 'it was made without an image'];
  if (!hasImage) return ['NoImage', `image ${spec.image} does not exist any more`];
  if (hasSnapshots)
    return ['HasSnapshots', 'its snapshots would be lost with its disk: delete them to have it healed'];
  const [local] = [...devices].find(([, device]) => !isPortable(device)) ?? [];
  return local === undefined ? undefined : ['LocalDevice', `device ${local} is on its member alone`];
}

function isPortable({ type, disk }: InstanceDevice): boolean {
  if (disk !== undefined) return disk.path === '/' || disk.source === 'tmpfs:';
  return type === 'nic' || type === 'proxy' || type === 'tpm';
}
