import { isDeepStrictEqual } from 'node:util';
import { instances, storagePools, storageVolumes, trashItems } from '../../api/generated/resources.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { controllersGroup, membersGroup, systemNamespace, mastersGroup } from '../../api/names.ts';
import { type JsonObject, asObject } from '../../base/json-object.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRequest, AdmissionRule } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';

/** A TrashItem gives access to the disk that it names, so no role in a namespace is enough to write one. */
export const admitTrashItem: AdmissionRule = (request, { store }) => {
  const { kind, place, user, operation } = request;
  if (kind.prefix !== prefixOf(trashItems) || user.groups.includes(controllersGroup)) return undefined;
  const { object, stored } = request;
  // The schema leaves spec.member and spec.manifest open for renames. Those of profiles and networks run as their user.
  const readFixed = (one: JsonObject) => ({
    ...asObject(one['spec']),
    ...(user.groups.includes(mastersGroup) && { manifest: '' }),
  });
  if (
    object !== undefined &&
    stored !== undefined &&
    !isDeepStrictEqual(readFixed(object), readFixed(stored))
  )
    throw forbiddenWrite(kind, place.name, 'its spec cannot be changed');
  // `admitStatusAndFinalizers` guards the status and the finalizer.
  const problem = user.groups.includes(membersGroup)
    ? findMemberProblem(request, viewStore(store))
    : operation === 'create'
      ? 'only members create trash items'
      : undefined;
  if (problem !== undefined) throw forbiddenWrite(kind, place.name, problem);
  return undefined;
};

function findMemberProblem(
  { user, place, object, stored }: AdmissionRequest,
  view: StoreView,
): string | undefined {
  const member = user.name.replace('system:member:', '');
  const { spec } = (stored ?? object) as unknown as TrashItem; // validated before admission
  if (stored !== undefined) {
    const holder = spec.member ?? view.get(storagePools, { name: spec.pool })?.status?.keeper;
    return holder === member ? undefined : `its disk is not on member ${member}`;
  }
  const { status } =
    (spec.of.kind === 'Instance' ? view.get(instances, spec.of) : view.get(storageVolumes, spec.of)) ?? {};
  // These disks are on a member that their object has left, if it exists at all.
  const isLeftBehind = ['Healed', 'Stray', 'Swapped'].includes(spec.reason);
  const isOwn = isLeftBehind
    ? spec.member === member
    : status?.member === member && (spec.member ?? member) === member;
  if (!isOwn) return `${spec.of.name} is not on member ${member}`;
  return [spec.of.namespace, systemNamespace].includes(place.namespace ?? '')
    ? undefined
    : 'it is of another namespace';
}
