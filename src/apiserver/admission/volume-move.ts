import { storageVolumes, transfers } from '../../api/generated/resources.ts';
import type { Transfer } from '../../api/generated/transfer.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { nameReferrers, templateKinds, listReferrers } from './referrers.ts';

/**
 * Refuses to rename or move away a volume that a profile or a set's template attaches, because the next instance with that
 * device could not start. The Transfer itself checks for instances.
 */
export const admitVolumeMove: AdmissionRule = ({ kind, object, operation, place }, { store }) => {
  if (operation !== 'create' || kind.prefix !== prefixOf(transfers)) return undefined;
  const { from, mode, of } = (object as unknown as Transfer).spec; // validated before admission
  if (mode !== 'Move' || from !== undefined || of.kind !== storageVolumes.kind) return undefined;
  const { namespace = '' } = place;
  const users = nameReferrers(listReferrers(store, { ...of, namespace }, templateKinds), namespace);
  if (users === undefined) return undefined;
  const problem = `volume "${of.name}" is used by ${users}; remove that device before you rename or move the volume`;
  throw forbiddenWrite(kind, place.name, problem);
};
