import { skipTrashAnnotation } from '../../api/storage/trash.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { namespacePrefix } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { requirePurgePermission } from './trash-promise.ts';

/** Opting out of the trash purges every later deletion, so it takes the permission to purge. */
export const admitSkipTrash: AdmissionRule = ({ kind, object, place, stored, user }, deps) => {
  if (kind.prefix !== namespacePrefix || object === undefined) return undefined;
  const [before, after] = [stored, object].map(
    (one) => one && metadataOf(one).annotations?.[skipTrashAnnotation],
  );
  if (after === before || after === undefined || after === 'false') return undefined;
  if (after !== 'true')
    throw invalidObject(kind.served, place.name, [
      fieldCause.notSupported(`metadata.annotations[${skipTrashAnnotation}]`, after, ['true', 'false']),
    ]);
  requirePurgePermission(deps, user, place.name);
  return undefined;
};
