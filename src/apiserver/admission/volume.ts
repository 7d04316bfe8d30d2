import { isTrue } from '../../api/conditions.ts';
import { parseBytes, QuantityError } from '../../api/formats/quantity.ts';
import { parseSchedule, ScheduleError } from '../../api/formats/schedule.ts';
import { storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { musterGroup } from '../../api/meta.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { ObjectRule } from './admission-rule.ts';

/** Validates a volume's snapshot schedule. An invalid one would otherwise go unnoticed until a snapshot is needed. */
export const admitVolumeSchedule: ObjectRule = ({ kind: { served }, object, place }) => {
  if (object === undefined || served.group !== musterGroup || served.plural !== storageVolumes.plural)
    return undefined;
  const schedule = (object as unknown as StorageVolume).spec.snapshots?.schedule ?? ''; // validated before admission
  try {
    parseSchedule(schedule, '');
    return undefined;
  } catch (error) {
    if (!(error instanceof ScheduleError)) throw error;
    throw invalidObject(served, place.name, [
      fieldCause.invalid('spec.snapshots.schedule', schedule, error.message),
    ]);
  }
};

/** The member would also refuse to shrink a disk, but by then placement would have given the space to other objects. */
export const admitVolumeSize: ObjectRule = ({ kind: { served }, object, stored, place }) => {
  if (served.group !== musterGroup || served.plural !== storageVolumes.plural) return undefined;
  const before = stored as StorageVolume | undefined; // validated before admission
  const after = object as StorageVolume | undefined; // validated before admission
  const size = after?.spec.size;
  if (size === undefined || size === before?.spec.size) return undefined;
  const problem = evaluateSize(size, before);
  if (problem === undefined) return undefined;
  throw invalidObject(served, place.name, [fieldCause.invalid('spec.size', size, problem)]);
};

function evaluateSize(size: string, before: StorageVolume | undefined): string | undefined {
  if (/^[1-9]\d{0,3}$/.test(size)) return `a size without a unit is in bytes; write ${size}MiB or ${size}GiB`;
  // Only a Ready block volume is known to have its size. A size that the volume never reached may be reduced again.
  const isFixed = before?.spec.contentType === 'block' && isTrue(before.status, 'Ready');
  const least = isFixed ? (before.spec.size ?? '0') : '0';
  try {
    return parseBytes(size) < parseBytes(least)
      ? `the block volume has ${least} and cannot shrink`
      : undefined;
  } catch (error) {
    if (!(error instanceof QuantityError)) throw error;
    return error.message;
  }
}
