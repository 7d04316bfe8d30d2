import { isTrue } from '../../api/conditions.ts';
import { storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { musterGroup } from '../../api/meta.ts';
import { parseBytes } from '../../api/quantity.ts';
import { parseSchedule, ScheduleError } from '../../api/schedule.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';

/** A mistake in a schedule would otherwise be noticed on the day that a snapshot is needed. */
export const admitVolumeSchedule: AdmissionRule = ({ kind: { served }, object, place }) => {
  if (object === undefined || served.group !== musterGroup || served.plural !== storageVolumes.plural)
    return undefined;
  const schedule = (object as unknown as StorageVolume).spec.snapshots?.schedule ?? ''; // validated before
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

/** Its member would refuse too, but the room that the disk still takes would by then be free for others. */
export const admitVolumeSize: AdmissionRule = ({ kind: { served }, object, stored, place }) => {
  if (served.group !== musterGroup || served.plural !== storageVolumes.plural) return undefined;
  if (object === undefined || stored === undefined) return undefined;
  const [before, after] = [stored, object] as unknown as [StorageVolume, StorageVolume]; // validated before
  // A size that it never reached may be taken back.
  if (before.spec.contentType !== 'block' || !isTrue(before.status, 'Ready')) return undefined;
  const [had = '0', wanted = '0'] = [before.spec.size, after.spec.size];
  if (parseBytes(wanted) >= parseBytes(had)) return undefined;
  throw invalidObject(served, place.name, [
    fieldCause.invalid('spec.size', wanted, `the block volume has ${had} and cannot shrink`),
  ]);
};
