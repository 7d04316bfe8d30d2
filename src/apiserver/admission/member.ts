import { configMaps } from '../../api/builtin.ts';
import type { Member } from '../../api/generated/member.ts';
import { cephDisks, clusters, members, networks, storagePools } from '../../api/generated/resources.ts';
import { listStrayIdsToDiscard } from '../../api/healing/strays.ts';
import { musterGroup } from '../../api/meta.ts';
import {
  cloudObjectNames,
  clusterName,
  nameHostRecord,
  renameAnnotation,
  systemNamespace,
} from '../../api/names.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { storagePrefix } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

const memberPrefix = storagePrefix(musterGroup, members.plural);

const readingSecrets = { verb: 'get', group: '', resource: 'secrets', namespace: systemNamespace };

/** The permissions for the writes that the controller makes to carry out `spec.evacuation.remove`. */
const removalRights = (name: string) => [
  { verb: 'delete', resource: members.plural, name },
  { verb: 'delete', resource: cephDisks.plural },
  { verb: 'patch', resource: storagePools.plural, name: cloudObjectNames.localPool },
  { verb: 'patch', resource: networks.plural, name: cloudObjectNames.uplink },
];

/** Checks the Member changes that need more than permission to edit a Member, which is granted for evacuating. */
export const admitMemberChange: AdmissionRule = (
  { kind, place, user, object, stored },
  { authorizer, store },
) => {
  if (kind.prefix !== memberPrefix || object === undefined) return undefined;
  const before = stored as Member | undefined; // validated before admission
  const after = object as unknown as Member; // validated before admission
  if (after.spec.update !== undefined && after.spec.update !== before?.spec.update) {
    const upgrading = { verb: 'patch', group: musterGroup, resource: clusters.plural, name: clusterName };
    requirePermission(authorizer, user, upgrading);
  }
  if (after.spec.evacuation?.remove === true && before?.spec.evacuation?.remove !== true)
    for (const right of removalRights(place.name))
      requirePermission(authorizer, user, { ...right, group: musterGroup });
  const { preSharedKeySecret } = after.spec;
  // A host that joins gets the CA's key, so choosing its key also requires the permission that its token would.
  if (preSharedKeySecret !== undefined && preSharedKeySecret !== before?.spec.preSharedKeySecret)
    for (const name of [preSharedKeySecret, `join-token-${place.name}`])
      requirePermission(authorizer, user, { ...readingSecrets, name });
  const used = before && findDiscardInUse(before, after);
  // Refuse to discard a stray volume in use: the request would wait, and erase the volume whenever its instance stops.
  if (used !== undefined)
    throw forbiddenWrite(
      kind,
      place.name,
      `an instance is using the stray volume ${used}; stop or discard that instance first`,
    );
  const [was, is] = [before, after].map((one) => one?.metadata.annotations?.[renameAnnotation]);
  // A host that `muster host create` recorded cannot be renamed: it would look as if it had never joined, and be deleted.
  if (
    is !== undefined &&
    is !== was &&
    viewStore(store).get(configMaps, nameHostRecord(place.name)) !== undefined
  )
    throw forbiddenWrite(
      kind,
      place.name,
      'its host was created by "muster host create", which tracks it by this name',
    );
  return undefined;
};

/** Returns the id of a stray volume in use that the write asks to discard. An earlier request must not block other writes. */
function findDiscardInUse(before: Member, after: Member): string | undefined {
  const added = listStrayIdsToDiscard(after).filter((id) => !listStrayIdsToDiscard(before).includes(id));
  return before.status?.strayVolumes?.find(({ id, state }) => state === 'VolumeInUse' && added.includes(id))
    ?.id;
}
