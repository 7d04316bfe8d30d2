import { namespaces } from '../../api/builtin.ts';
import { restorePoints } from '../../api/generated/resources.ts';
import type { RestorePoint } from '../../api/generated/restore-point.ts';
import { controllersGroup } from '../../api/names.ts';
import { controllerUser } from '../builtin-controllers/controller-context.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** A RestorePoint grants access to a backup, so no role is enough to write one, not even "*" in the namespace. */
export const admitRestorePoint: AdmissionRule = ({ kind, place, user, operation, object }, { store }) => {
  if (kind.prefix !== prefixOf(restorePoints)) return undefined;
  if (!user.groups.includes(controllersGroup) && user.name !== controllerUser.name)
    throw forbiddenWrite(
      kind,
      place.name,
      'restore points are read-only; the cluster deletes each with its backup',
    );
  if (operation !== 'create') return undefined;
  const { spec } = object as unknown as RestorePoint; // validated before admission
  const namespace = viewStore(store).get(namespaces, { name: place.namespace ?? '' });
  if (namespace?.metadata.uid !== spec.namespaceUID)
    throw forbiddenWrite(kind, place.name, 'it belongs to a former namespace of this name');
  return undefined;
};
