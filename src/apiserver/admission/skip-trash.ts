import { trashItems } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { skipTrashAnnotation } from '../../api/storage/trash.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { namespacePrefix } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';

/** Opting out of the trash purges every later deletion, so it takes the permission to purge. */
export const admitSkipTrash: AdmissionRule = ({ kind, object, place, stored, user }, { authorizer }) => {
  if (kind.prefix !== namespacePrefix || object === undefined) return undefined;
  const [before, after] = [stored, object].map(
    (one) => one && metadataOf(one).annotations?.[skipTrashAnnotation],
  );
  if (after === before || after === undefined || after === 'false') return undefined;
  if (after !== 'true')
    throw invalidObject(kind.served, place.name, [
      fieldCause.notSupported(`metadata.annotations[${skipTrashAnnotation}]`, after, ['true', 'false']),
    ]);
  const purging = { verb: 'delete', group: musterGroup, resource: trashItems.plural, namespace: place.name };
  requirePermission(authorizer, user, purging);
  return undefined;
};
